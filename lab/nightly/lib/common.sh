# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Helpers of o2lab-nightly and of lab/ci/step.sh: exit codes, the time budget, and private build directories.

exit_is_intended=''

finish() { # CODE
  exit_is_intended=1
  exit "$1"
}

die() { # CODE TEXT
  printf '%s: %s\n' "$program_name" "$2" >&2
  finish "$1"
}

# The EXIT trap. An unchecked command that fails, for example on a full disk, must not give the exit code of a failed test.
report_unchecked_failure() {
  local code=$?
  if [[ -z $exit_is_intended ]] && ((code > 0 && code < 128)); then die 3 'stopped by the error above'; fi
}

require_free_space() {
  local free_mib
  free_mib=$(($(df -k --output=avail "$nights" | tail -n 1) / 1024))
  ((free_mib >= 512)) || die 3 "$nights: no space: $free_mib MiB free, 512 MiB are needed: free some, or lower --keep"
}

# seconds_of_budget TEXT: prints 0 for none. Fails if TEXT is not a duration.
seconds_of_budget() {
  local seconds=0
  if [[ $1 != none ]]; then
    [[ $1 =~ ^(([0-9]{1,5})h)?(([0-9]{1,6})m)?(([0-9]{1,6})s)?$ ]] || return 1
    seconds=$((10#0${BASH_REMATCH[2]} * 3600 + 10#0${BASH_REMATCH[4]} * 60 + 10#0${BASH_REMATCH[6]}))
    ((seconds > 0)) || return 1
  fi
  echo "$seconds"
}

has_time() { [[ -z $deadline ]] || ((EPOCHSECONDS < deadline)); }

# Prints the time until the deadline in seconds, at least 1; 0 without a deadline, which timeout(1) reads as no limit.
seconds_left() { if [[ -n $deadline ]]; then echo $((deadline > EPOCHSECONDS ? deadline - EPOCHSECONDS : 1)); else echo 0; fi; }

# run_child SECONDS TIMEOUT_OPTION COMMAND…: runs COMMAND in the environment of the selected configuration, and sets code. COMMAND
# gets SIGTERM after SECONDS, and when this script is signalled or killed. The script ends if it was signalled.
run_child() {
  local began=$EPOCHSECONDS
  code=0
  run_forwarding_signals setpriv --pdeathsig TERM timeout --kill-after=60 "$2" "$1" \
    env O2LAB_ROOT="$root" O2LAB_KEEP_CACHE=yes "${variables[@]}" "${@:3}" </dev/null || code=$?
  echo $((EPOCHSECONDS - began)) >>"$out/seconds"
  if [[ -n $received_signal ]]; then finish $((128 + $(kill -l "$received_signal"))); fi
}

# run_script COMMAND…: at the deadline, the whole process group of COMMAND is terminated.
run_script() { run_child "$(seconds_left)" --signal=TERM "$@"; }

# run_o2lab ARGUMENT…: only o2lab gets the signal, because a QEMU process that got it would look like a crashed node. It
# updates no build, so that all results of a night are for one kernel.
run_o2lab() { run_child "$(seconds_left)" --foreground O2LAB_KEEP_BUILDS=yes "$O2LAB" "$@"; }

# run_o2lab_with_budget ARGUMENT…: `o2lab run` stops by itself at the deadline, with complete reports. The later signal is for a
# run that is still building a kernel.
run_o2lab_with_budget() {
  local left
  left=$(seconds_left)
  if ((left == 0)); then
    run_o2lab run --budget none "$@"
  else
    run_child $((left + 30)) --foreground O2LAB_KEEP_BUILDS=yes "$O2LAB" run --budget "${left}s" "$@"
  fi
}

# make_root DIR: makes DIR look like the checkout, but with its own build/. Builds below DIR do not change the links in the
# checkout's build/, so `stock` can be a different kernel in each such directory.
make_root() {
  local part
  mkdir -p "$1/build"
  for part in cases images kernel-config lab runner; do ln -sfn "$repository/$part" "$1/$part"; done
}

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Helpers for the shell tests of o2lab: checks, private state directories, and detection of leftover processes and files. Source
# this file. $O2LAB is the program under test; the default is build/o2lab.

unset CDPATH
# Some tests read KERNEL, but the program must get it only from them.
export -n KERNEL
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
O2LAB=$(realpath "${O2LAB:-$repository/build/o2lab}")
timeout_program=$(command -v timeout)
passed=0 failed=0 skipped=0
tmp=$(mktemp -d /tmp/o2lab-test-XXXXXX)
# The runtime directory is private, so that other labs on this host are not reported as leftovers. It is in RAM if possible. Both
# locations keep socket paths within the limit of unix(7).
rt=$(mktemp -d "$([[ -w /dev/shm ]] && echo /dev/shm || echo /tmp)/rt-XXXXXX")
mkdir "$tmp/state"
env_of_lab=(XDG_STATE_HOME="$tmp/state" XDG_RUNTIME_DIR="$rt")

ok() {
  passed=$((passed + 1))
  printf 'ok %s\n' "$1"
}
not_ok() {
  failed=$((failed + 1))
  printf 'not ok %s\n' "$1"
  shift
  (($# == 0)) || printf '  # %s\n' "$@"
}
skip() {
  skipped=$((skipped + 1))
  printf 'ok %s # SKIP %s\n' "$1" "$2"
}
# check NAME COMMAND…: passes if the command succeeds.
check() {
  local name=$1
  shift
  if "$@"; then ok "$name"; else not_ok "$name" "failed: $*"; fi
}
# case_dir RUN CASE: prints the directory of the last attempt of a case. After a retry, its name has a suffix.
case_dir() { echo "$1/$(jq -r --arg name "$2" '.cases[] | select(.suite + "." + .name == $name).dir' "$1/results.json")"; }

summary() {
  printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
  ((failed == 0))
}

# Runs o2lab with the private state and runtime directories. Only these processes have $rt in their environment.
lab() {
  env "${env_of_lab[@]}" "$timeout_program" -k 5 "${limit:-20}" "$O2LAB" "$@"
}

# Prints the pids of all processes that `lab` started, including detached ones.
lab_pids() {
  printf '%s\n' "$rt" >"$tmp/pattern"
  grep -laFs -f "$tmp/pattern" /proc/[0-9]*/environ /proc/[0-9]*/cmdline | grep -oE '[0-9]+' | sort -un
}

# Prints what the labs of this test have left on the host, one item per line.
leftovers() {
  local pid
  for pid in $(lab_pids); do printf 'process %s: %s\n' "$pid" "$({ tr "\0" " " <"/proc/$pid/cmdline"; } 2>/dev/null | cut -c1-120)"; done
  # libvirt (for an unprivileged user) and ccache create these directories for any caller, so they are not leftovers.
  find "$rt" -mindepth 1 -maxdepth 1 ! -name libvirt ! -name ccache-tmp -printf 'runtime %p\n'
  find "$tmp/state" -type f ! -name "history.db*" -printf 'record %p\n'
  grep -oF -e "$rt/" -f "$tmp/pattern" /proc/self/mounts | sed 's/^/mount below /' || true
  if command -v losetup >/dev/null; then losetup -a | grep -F "$tmp" | sed 's/^/loop device /' || true; fi
}

# Checks that nothing is left on the host; $1 names the check. A process that was just killed gets a few seconds to exit.
check_no_leftovers() {
  local left
  until_true 3 no_leftovers || true
  left=$(leftovers)
  if [[ -z $left ]]; then ok "$1: nothing is left"; else not_ok "$1: nothing is left" "$left"; fi
}
no_leftovers() { [[ -z $(leftovers) ]]; }

# until_true SECONDS COMMAND…: repeats the command until it succeeds, and fails after the timeout.
until_true() {
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    ((SECONDS < end)) || return 1
    sleep 0.1
  done
}

kill_lab_processes() {
  local pid
  for pid in $(lab_pids); do kill -9 "$pid" 2>/dev/null || true; done
}

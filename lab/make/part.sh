#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs one step of `make test` or `make lab-test` and prints its duration. Sends SIGNAL if the step still runs after LIMIT
# seconds, so that a hang becomes a failure with the step's name long before the CI job times out.
# A build has the LIMIT idle:SECONDS, which counts only the time in which none of its processes starts, ends, writes anything
# or waits for a lock.
# Usage: part.sh NAME LIMIT SIGNAL COMMAND [ARGUMENT…]
set -euo pipefail

# make signals only the shell of a recipe, which forwards nothing. The parent-death signal ends this script with that shell.
[[ $1 == --bound ]] || exec setpriv --pdeathsig TERM "$BASH" "$0" --bound "$@"
shift
name=$1 limit=${2#idle:} limit_kind=${2%:*} signal=$3
shift 3
options=(--signal="$signal" --kill-after=60)
# On a terminal, Ctrl-C must reach the command. Otherwise, the signal must reach every process that the command has started.
if [[ -t 0 ]]; then options+=(--foreground); fi

descendants() {
  local pid
  for pid in $(pgrep -P "$1"); do
    echo "$pid"
    descendants "$pid"
  done
}

# shellcheck disable=SC2317 # called by traps
forward_signal() { # SIGNAL
  local others=()
  signalled=1
  if [[ -t 0 ]]; then
    [[ $1 != INT ]] || return 0
    # With --foreground there is no process group to signal. A command whose SIGNAL is INT shuts down its own children.
    [[ $signal == INT ]] || mapfile -t others < <(descendants "$child")
  fi
  kill -s "$1" "$child" "${others[@]}" 2>/dev/null || true
}

print_activity() {
  local pid
  for pid in $(descendants "$child"); do
    grep -sH ^wchar "/proc/$pid/io" || echo "$pid"
    # Another build may hold a lock for hours.
    if ((SECONDS < 4 * 3600)) && grep -qE -- "-> FLOCK +\w+ +\w+ +$pid " /proc/locks; then echo "$pid waits at $SECONDS"; fi
  done
}

# Ends the step at its limit. Returns as soon as its input is closed.
enforce_limit() {
  local since=$SECONDS last='' now reason="still running after $limit s (limit)" advice=''
  while ((SECONDS - since <= limit)); do
    read -r -t $((limit < 100 ? 1 : 10)) || (($? > 128)) || return 0
    if [[ $limit_kind == idle ]] && now=$(print_activity) && [[ $now != "$last" ]]; then last=$now since=$SECONDS; fi
  done
  if [[ $limit_kind == idle ]]; then reason="no progress for $limit s" advice='; the same command continues the build'; fi
  descendants "$child" | xargs -r ps -o pid,ppid,etimes,stat,wchan:24,args | cut -c1-160 | head -n 40 || true
  printf '%s: %s: ended by SIG%s%s\n' "$name" "$reason" "$signal" "$advice" || true
  # timeout(1) takes this signal for the end of its own time.
  kill -ALRM "$child"
}

start=$SECONDS
env --default-signal=INT,QUIT timeout "${options[@]}" 0 "$@" <&0 &
child=$!
trap 'forward_signal INT' INT
trap 'forward_signal TERM' TERM
trap 'forward_signal HUP' HUP
exec {watchdog}> >(enforce_limit >&2)
signalled=1
while ((signalled)); do
  signalled=0 code=0
  wait "$child" || code=$?
done
exec {watchdog}>&-
took=$((SECONDS - start))
((took < 2)) || printf '# %s took %d s\n' "$name" "$took"
exit "$code"

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs one step of `make test` or `make lab-test` and prints its duration. Sends SIGNAL if the step still runs after LIMIT
# seconds, so that a hang becomes a failure with the step's name long before the CI job times out.
# Usage: part.sh NAME LIMIT SIGNAL COMMAND [ARGUMENT…]
set -euo pipefail

# make signals only the shell of a recipe, which forwards nothing. The parent-death signal ends this script with that shell.
[[ $1 == --bound ]] || exec setpriv --pdeathsig TERM "$BASH" "$0" --bound "$@"
shift
name=$1 limit=$2 signal=$3
shift 3
options=(--signal="$signal" --kill-after=60)
# On a terminal, Ctrl-C must reach the command. Otherwise, the signal must reach every process that the command has started.
if [[ -t 0 ]]; then options+=(--foreground); fi

# shellcheck disable=SC2317 # called by traps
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

start=$SECONDS
env --default-signal=INT,QUIT timeout "${options[@]}" "$limit" "$@" <&0 &
child=$!
trap 'forward_signal INT' INT
trap 'forward_signal TERM' TERM
trap 'forward_signal HUP' HUP
signalled=1
while ((signalled)); do
  signalled=0 code=0
  wait "$child" || code=$?
done
took=$((SECONDS - start))
((took < 2)) || printf '# %s took %d s\n' "$name" "$took"
if ((took >= limit)); then
  printf '%s: still running after %d s (limit): ended by SIG%s\n' "$name" "$limit" "$signal" >&2
  ps -eo pid,ppid,etimes,stat,wchan:24,args --sort=-etimes 2>/dev/null | cut -c1-160 | tail -n 40 >&2 || true
fi
exit "$code"

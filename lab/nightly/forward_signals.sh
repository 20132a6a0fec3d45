# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Sourced by the scripts of a nightly run.

# run_forwarding_signals COMMAND…: runs COMMAND and returns its exit code. Termination signals are forwarded to COMMAND, and the
# shell keeps waiting. By default bash would exit at once, while o2lab is still writing its reports.
run_forwarding_signals() {
  local child code signal signalled
  # Job control gives the command its own process group. Without it, bash would make the command ignore Ctrl-C.
  set -m
  "$@" <&0 &
  child=$!
  set +m
  for signal in INT TERM HUP; do
    # shellcheck disable=SC2064 # expand the child's pid now
    trap "signalled=1; kill -s $signal $child 2>/dev/null || true" "$signal"
  done
  # Slurm sends SIGUSR1 shortly before the job's time limit.
  # shellcheck disable=SC2064
  trap "signalled=1 time_is_up=1; kill -s TERM $child 2>/dev/null || true" USR1
  while :; do
    signalled='' code=0
    wait "$child" || code=$?
    # If a signal interrupted wait, the child may still be running.
    [[ -n $signalled ]] || break
  done
  trap - INT TERM HUP USR1
  return "$code"
}

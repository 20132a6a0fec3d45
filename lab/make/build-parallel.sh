#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make all`: runs builds in parallel, so that the downloads and serial steps of one overlap with the compilers of another.
# The first failure stops and silences the other builds, so that its message is the last output. Its exit code is passed on.
# Usage: build-parallel.sh COMMAND…      each COMMAND is shell text for one simple command
set -euo pipefail

declare -A printers_of=() # maps the pid of each running build to the pids of its two printers
printers=()

# Copies whole lines, until SIGUSR1. On a pipe, the builds print no live counters, which would overwrite each other.
print_lines() {
  local line muted=no
  trap 'muted=yes' USR1
  trap '' INT TERM HUP
  while IFS= read -r line || [[ -n $line ]]; do
    if [[ $muted == no ]]; then printf '%s\n' "$line"; fi
  done
}

start_build() { # COMMAND
  local out err
  exec {out}> >(print_lines)
  printers+=($!)
  exec {err}> >(print_lines >&2)
  printers+=($!)
  # The parent-death signal ends the build if this script is killed.
  setpriv --pdeathsig TERM "$BASH" -c "exec $1" </dev/null 1>&"$out" 2>&"$err" {out}>&- {err}>&- &
  printers_of[$!]=${printers[*]: -2}
  exec {out}>&- {err}>&-
}

# A printer exits when the last process of its build has closed the pipe, so no compiler outlives this script.
# shellcheck disable=SC2317 # called by a trap
stop_builds() {
  local pid
  trap '' INT TERM HUP
  for pid in "${!printers_of[@]}"; do
    # shellcheck disable=SC2086 # two pids
    kill -USR1 ${printers_of[$pid]} || true
    kill -TERM "$pid" || true
  done
  for pid in "${printers[@]}"; do wait "$pid" || true; done
} 2>/dev/null

trap stop_builds EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM
for command; do start_build "$command"; done
while ((${#printers_of[@]})); do
  code=0 ended=
  # `wait -n` ignores a build that has exited before the call.
  for pid in "${!printers_of[@]}"; do kill -0 "$pid" 2>/dev/null || ended=$pid; done
  if [[ -n $ended ]]; then wait "$ended" || code=$?; else wait -n -p ended "${!printers_of[@]}" 2>/dev/null || code=$?; fi
  [[ -n ${ended:-} ]] || continue
  unset "printers_of[$ended]"
  ((code == 0)) || exit "$code"
done

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the lab's clock under KVM, in an emulated machine with AMD-V. Needs 6 GB of memory, and neither KVM nor root.
# Usage: [SNAPSHOT=DIR] runner/tests/nodes/kvm_clock_test.sh [PATTERN…]      the patterns select steps of ../kvm/steps.txt
# DIR keeps a copy of the program and the builds, the checkpoints, and results/STEP/. A further call runs the steps that have not
# passed yet, on that copy. Remove DIR/complete to copy the program again.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/kvm/machine.sh
source "$repository/runner/tests/kvm/machine.sh"
export O2LAB_ROOT=${O2LAB_ROOT:-$repository}
snapshot=$(realpath -m "${SNAPSHOT:-$tmp/snapshot}") patterns=("${@:-*}")
trap 'rm -rf "$tmp" "$rt"' EXIT

is_selected() {
  local pattern
  # shellcheck disable=SC2053 # a wildcard pattern
  for pattern in "${patterns[@]}"; do [[ $1 != $pattern ]] || return 0; done
  return 1
}

plan_steps() {
  local name kernel image command
  : >"$snapshot/due"
  while read -ru 3 name kernel image command; do
    if [[ $name == '#' ]] || ! is_selected "$name"; then continue; fi
    if [[ -e $snapshot/results/$name/passed ]]; then
      ok "$name # in an earlier call"
      continue
    fi
    [[ -e $snapshot/complete ]] || take_snapshot
    add_builds kernel/{stock,"$kernel"} image/{default,"$image"}
    rm -rf "$snapshot/results/$name"
    echo "$name $kernel $image $command" >>"$snapshot/due"
  done 3<"$repository/runner/tests/kvm/steps.txt"
}

run_steps() {
  local line name code machine cpu before=0 left log
  left=$(wc -l <"$snapshot/due")
  exec 3< <(exec_machine)
  machine=$!
  while read -rt 3600 -u 3 line; do
    if [[ $line != step\ * ]]; then
      echo "# console: $line"
      continue
    fi
    read -r _ name code <<<"$line"
    cpu=$(ps -o cputimes= -p $machine) || cpu=$before
    if ((code == 0)); then
      touch "$snapshot/results/$name/passed"
      ok "$name # $((cpu - before)) CPU s"
    else
      mapfile -t log < <(tail -n 30 "$snapshot/results/$name/log")
      not_ok "$name" "${log[@]}"
    fi
    before=$cpu left=$((left - 1))
  done
  kill $machine 2>/dev/null || true
  wait $machine || true
  ((left == 0)) || not_ok 'the machine runs all steps' "$left are left"
}

mkdir -p "$snapshot"
exec 4>"$snapshot/lock"
if ! flock -w 5 4; then
  echo "kvm_clock_test.sh: another test uses $snapshot: wait for it, or set SNAPSHOT to another directory" >&2
  exit 2
fi
plan_steps
if [[ -s $snapshot/due ]]; then
  run_steps
elif ((passed == 0)); then
  echo "kvm_clock_test.sh: no step matches $*: see runner/tests/kvm/steps.txt" >&2
  exit 2
fi
summary

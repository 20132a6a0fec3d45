#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Prints the figures of `o2lab sweep` for lab/docs/dev/benchmarks.md, "The sweep". O2LAB is the program.
# Usage: sweep_benchmark.sh table RUN_DIR…    the outcomes and the CPU time of these sweeps of one kernel
#        sweep_benchmark.sh repeat RUN_DIR    run the script of each finding, and count those that fail again
set -euo pipefail

unset CDPATH
repository=$(cd "$(dirname "$0")/../../.." && pwd)
O2LAB=${O2LAB:-$repository/build/o2lab}

# A later run of a point replaces an earlier one.
table() {
  jq -rs '
    def median: sort | if length > 0 then .[length / 2 | floor] * 10 | round / 10 else "-" end;
    def count(condition): map(select(.outcome | condition)) | length;
    [.[].cases[]? | select(.verdict == "pass")] as $passed
    | "| scenario | points | passed | failed | not reached | not run | CPU s of the nodes, median |", "|---|---|---|---|---|---|---|",
      ([.[].points[]?] | group_by(.scenario)[] | .[0].scenario as $name
       | group_by(.name) | map(max_by(.outcome != "not_run"))
       | [$name, length, count(. == "passed"), count(. == "failed" or . == "known"), count(. == "not_reached"), count(. == "not_run"),
          ($passed | map(select(.name | startswith($name + "/")) | .facts.node_cpu_seconds) | median)]
       | "| \(map(tostring) | join(" | ")) |")' "${@/%//sweep.json}" "${@/%//results.json}"
}

repeat() {
  local script status failed=0 total=0
  shopt -s nullglob
  for script in "$1"/findings/*/steps.sh; do
    status=0
    "$O2LAB" run "$script" --kernel "$(jq -r .settings.kernel "$1/sweep.json")" --bundles 0 --results "$1/repeated" >&2 || status=$?
    ((status <= 1)) || exit "$status"
    failed=$((failed + status)) total=$((total + 1))
  done
  echo "$failed of $total scripts fail again"
}

[[ ${1-} == table && $# -ge 2 || ${1-} == repeat && $# == 2 ]] || { sed -n '4,5s/^# //p' "$0" >&2; exit 2; }
"$@"

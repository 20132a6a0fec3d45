#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Updates cases/times.tsv from finished runs. A case gets the median of its results; other cases keep their lines. Only results under
# TCG, with --clock auto and a single attempt, count. A result on another kernel than stock, or on another topology than
# kernel-defaults, counts only for a case that has no line yet. For a case that needs its own patches, give a run of `o2lab repro`.
# Usage: lab/record-times.sh RUN_DIRECTORY…      for example after `make lab-test ARGS='--selection standard --accel tcg'` on an idle host
#        lab/record-times.sh --add RUN_DIRECTORY…      on any other host: only add missing cases. Their CPU times are scaled to the
#                                                      table's host by the median ratio of the other cases in these runs
set -euo pipefail
export LC_ALL=C

die() {
  printf 'record-times.sh: %s\n' "$1" >&2
  exit 2
}

table=$(dirname "$0")/../cases/times.tsv
only_adds=false
if [[ ${1:-} == --add ]]; then only_adds=true && shift; fi
(($#)) || die 'usage: record-times.sh [--add] RUN_DIRECTORY…'
for run; do
  jq -e .cases "$run/results.json" >/dev/null 2>&1 || die "$run: no readable results.json: give the directory of a finished run"
done

# Only the scripts in cases/ are recorded. Their case names are their file names in camel case.
scripts=$(basename -s .sh "${table%/*}"/*.sh | tr -d _-)

rows_of() { # ONLY_DEFAULT RUN_DIRECTORY…
  local runs=("${@:2}")
  jq -rs --argjson only_default "$1" --arg scripts "$scripts" '
  def median: sort | .[(length - 1) / 2 | floor] * 10 | round / 10;
  [.[] | select(.accel != "kvm" and .host.clock == "auto")
    | select(($only_default | not) or (.topology == "kernel-defaults" and .kernel.flavour == "stock")) | .cases[]
    | select((.verdict == "pass" or .expected_failure) and .attempts == 1 and .facts.node_cpu_seconds and (.facts.used_kvm | not))
    | if .suite == "Bug" then .name |= sub("/(good|bad)$"; "") else . end
    | select(.suite | IN("Suite", "Xfstests", "Reproducer", "Sweep") | not)
    | select(.suite != "Script" or (.name | ascii_downcase | IN($scripts | splits("\n"))))
    | select("\(.suite).\(.name)" | test("^Fuzz[.](Search|Replay)|/(?!dlm_gfs2$)") | not)]
  | group_by([.suite, .name])[]
  | ["\(.[0].suite).\(.[0].name)", .[0].nodes, (map(.duration_ns / 1e9) | median), (map(.facts.node_cpu_seconds) | median)] | @tsv
  ' "${runs[@]/%//results.json}"
}
rows=$(rows_of true "$@")
other_rows=$(rows_of false "$@")
[[ -n $other_rows ]] || die 'these runs have no passed case under TCG: run make lab-test ARGS="--selection standard --accel tcg"'

if $only_adds; then
  ratio=$(awk -F'\t' 'NR == FNR { cpu[$1] = $4; next } cpu[$1] > 0 && $4 > 0 { print cpu[$1] / $4 }' "$table" - <<<"$rows" |
    jq -es 'sort | .[(length - 1) / 2 | floor]') || die '--add: these runs have no recorded case to compare with: add a run of make smoke'
  # The time that a case waits does not depend on the host.
  other_rows=$(printf '%s\n' "$rows" "$other_rows" | awk -F'\t' -v OFS='\t' -v ratio="$ratio" '
    function rounded(seconds) { return int(seconds * 10 + 0.5) / 10 }
    { busy = $3 < $4 ? $3 : $4; print $1, $2, rounded($3 - busy + busy * ratio), rounded($4 * ratio) }')
  rows=
fi

trap 'rm -f "$table.new"' EXIT
{
  echo '# SPDX-License-Identifier: GPL-2.0-or-later'
  echo "# Written by lab/record-times.sh. The times choose the order and the accelerator of cases (lab/docs/hosts.md)."
  printf '# case\tnodes\tseconds of lab time\tCPU seconds of the nodes under TCG\n'
  { printf '%s\n' "$rows" && { grep -sv '^#' "$table" || true; } && printf '%s\n' "$other_rows"; } | grep . | sort -s -u -k1,1
} >"$table.new"
mv "$table.new" "$table"
echo "$table: has $(grep -vc '^#' "$table") cases; now run lab/choose-cases.sh"

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Updates cases/times.tsv from finished runs. A case gets the median of its results; other cases keep their lines. Only results on the
# default configuration count: the kernel stock, the topology kernel-defaults, TCG, --clock auto, and a single attempt.
# Usage: lab/record-times.sh RUN_DIRECTORY…      for example after `make lab-test ARGS='--selection standard --accel tcg'` on an idle host
set -euo pipefail
export LC_ALL=C

die() {
  printf 'record-times.sh: %s\n' "$1" >&2
  exit 2
}

table=$(dirname "$0")/../cases/times.tsv
(($#)) || die 'usage: record-times.sh RUN_DIRECTORY…'
for run; do
  jq -e .cases "$run/results.json" >/dev/null 2>&1 || die "$run: no readable results.json: give the directory of a finished run"
done

rows=$(jq -rs '
  def median: sort | .[(length - 1) / 2 | floor] * 10 | round / 10;
  [.[] | select(.accel != "kvm" and .host.clock == "auto" and .topology == "kernel-defaults" and .kernel.flavour == "stock") | .cases[]
    | select((.verdict == "pass" or .expected_failure) and .attempts == 1 and .facts.node_cpu_seconds and (.facts.used_kvm | not))
    | select(.suite != "Script" and .suite != "Suite")]
  | group_by([.suite, .name])[]
  | ["\(.[0].suite).\(.[0].name)", .[0].nodes, (map(.duration_ns / 1e9) | median), (map(.facts.node_cpu_seconds) | median)] | @tsv
' "${@/%//results.json}")
[[ -n $rows ]] || die 'these runs have no passed case on the default configuration: run make lab-test ARGS="--selection standard --accel tcg"'

trap 'rm -f "$table.new"' EXIT
{
  echo '# SPDX-License-Identifier: GPL-2.0-or-later'
  echo "# Written by lab/record-times.sh. The times choose the order and the accelerator of cases (lab/docs/hosts.md)."
  printf '# case\tnodes\tseconds of lab time\tCPU seconds of the nodes under TCG\n'
  { printf '%s\n' "$rows" && { grep -sv '^#' "$table" || true; }; } | sort -s -u -k1,1
} >"$table.new"
mv "$table.new" "$table"
echo "$table: recorded $(wc -l <<<"$rows") cases; now run lab/choose-cases.sh"

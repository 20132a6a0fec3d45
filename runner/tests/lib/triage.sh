# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Set-up for the tests of `o2lab triage`. Source this file.

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
export O2LAB_ROOT=$repository

# expect NAME JQ_FILTER WANTED LOG…
expect() {
  local got
  got=$(lab triage --json "${@:4}" | jq -r "[$2] | join(\"; \")") || got="failed: $got"
  if [[ $got == "$3" ]]; then ok "$1"; else not_ok "$1" "wanted: $3" "got:    $got"; fi
}

# failover_differences RUN TOLERANCE FUNCTION: compares each failover of the cases with what `triage` reads in the logs that
# `FUNCTION RUN CASE_JSON` names. Prints "agrees" or the difference for each. A console lacks the fence and the removal of a link,
# so on the stacks that have those, the run's lock recovery may begin up to 4 s earlier. Only a console has the node numbers
# of the cluster's shape.
failover_differences() {
  local case logs
  while read -r case; do
    mapfile -t logs < <("$3" "$1" "$case")
    lab triage --json "${logs[@]}" | jq -r --argjson case "$case" --argjson tolerance "$2" --arg source "$3" '
      def logged_number: if $source == "consoles_of_case" then $case.numbers[. - 1] // . else . end;
      def seconds(phase): .phases[phase] | if .exclusive_ns then .exclusive_ns / 1e9 else null end;
      def near(run; logged; lead): if run == null or logged == null then run == logged
        else run - logged | . >= -$tolerance and . <= $tolerance + lead end;
      [.timelines[].incidents[] | {node, locks: seconds("lock_recovery"), replay: seconds("journal_replay")}] as $logged
      | $case.incidents[] | select(.phases.lock_recovery.begin_ns)
      | {node, locks: seconds("lock_recovery"), replay: seconds("journal_replay")} as $run
      | [$logged[] | select(.node == ($run.node | logged_number))] as $candidates
      | if any($candidates[]; near($run.locks; .locks; if $case.stack == "o2cb" then 0 else 4 end) and near($run.replay; .replay; 0))
        then "agrees" else "\($case.dir): the run has \($run), and triage \($candidates)" end'
  done < <(jq -c '.cases[] | select(any(.incidents[]?; .phases.lock_recovery.begin_ns))
    | {dir, lab, started_ns, ended_ns, incidents, stack: .cluster.stack_name, numbers: .cluster.numbers}' "$1/results.json")
}

consoles_of_case() { printf '%s\n' "$1/$(jq -r .dir <<<"$2")"/node*.console; }

# Writes the consoles as the syslog of a cluster whose clocks show lab time.
syslog_of_case() {
  jq -r --argjson case "$2" 'select(.lab == $case.lab and .ns >= $case.started_ns and .ns <= $case.ended_ns)
    | (.ns - $case.started_ns) as $ns
    | "\(1700000000 + ($ns / 1e9 | floor)).\("\(1e6 + ($ns / 1e3 | floor) % 1e6)"[1:]) node\(.node) kernel: \(.fields.text)"' "$tmp/console_events" >"$tmp/syslog"
  echo "$tmp/syslog"
}

# expect_same_failovers RUN: the run and `triage` of its logs must measure the same phases.
expect_same_failovers() {
  local source tolerance name differences
  grep -F '"source":"console","kind":"line"' "$1/events.jsonl" >"$tmp/console_events"
  # Uptimes are aligned at the eviction, which two survivors log up to a heartbeat period apart.
  for source in syslog_of_case:0.25 consoles_of_case:2.5; do
    tolerance=${source#*:} source=${source%:*}
    failover_differences "$1" "$tolerance" "$source" >"$tmp/differences"
    name="triage of the ${source%%_*} agrees within $tolerance s on all $(wc -l <"$tmp/differences") failovers of $(basename "$(realpath "$1")")"
    mapfile -t differences < <(grep -vx agrees "$tmp/differences")
    if [[ -s $tmp/differences && ${#differences[@]} == 0 ]]; then ok "$name"; else not_ok "$name" "${differences[@]}"; fi
  done
}

# use_only_bugs ID…: few bugs load faster.
use_only_bugs() {
  O2LAB_ROOT=$tmp/root
  mkdir -p "$O2LAB_ROOT"/{cases/bugs,lab}
  ln -s "$repository/kernel-config" "$O2LAB_ROOT/"
  cp -r "${@/#/$repository/cases/bugs/}" "$O2LAB_ROOT/cases/bugs"
}

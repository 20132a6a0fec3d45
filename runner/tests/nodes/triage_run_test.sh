#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Compares what `o2lab triage` reads in the logs of a finished run with the deaths and phases that the lab has recorded.
# Usage: runner/tests/nodes/triage_run_test.sh [RUN]        the default is results/latest
set -euo pipefail
shopt -s nullglob

# shellcheck source=runner/tests/lib/triage.sh
source "$(dirname "$0")/../lib/triage.sh"
run=${1:-results/latest}
if [[ ! -e $run/results.json ]]; then
  echo "$run is no finished run: run make lab-test first" >&2
  exit 77
fi
cd "$run"

# One line for each death: the directory of the case, the node, the cause, and the node's number in the cluster. The lab also
# cuts the power after each case.
{ grep -E '"kind":"(death|power_cut|done)"' events.jsonl || true; } | jq -r --slurpfile results results.json '
  select(if .kind == "done" then .fields.answer == "ok" and (.fields.action | IN("off", "reboot")) else .fields.cause != "host_power" end)
  | . as $death | $results[0].cases[]
  | select(.lab == $death.lab and .started_ns <= $death.ns and $death.ns <= .ended_ns)
  | "\(.dir) \($death.node) \($death.fields.cause // $death.kind) \(.cluster.numbers[$death.node - 1] // $death.node)"' >"$tmp/deaths"

missed=() found=0 unlogged=0 previous=
# shellcheck disable=SC2016 # the variables are those of jq
while read -r count dir node cause number; do
  logs=("$dir"/node*.{console,log})
  [[ $dir == "$previous" ]] || lab triage --json "${logs[@]}" >"$tmp/triage.json"
  previous=$dir
  # A node can be fenced several times for one death, and after it was killed.
  if [[ $cause == 'done' ]]; then
    if grep -qxF "$dir $node power_cut $number" "$tmp/deaths"; then continue; fi
    count=1
  fi
  case $cause in
    quorum | disk_timeout | own_link)
      reason=${cause/own_link/membership}
      filter='.timelines[].events[] | select((.node | endswith("node\($node).console")) and (.text | contains("itself (\($reason))")))'
      ;;
    *)
      # Without a survivor that has mounted the volume, no log has a death.
      if ! grep -qE "(evicted node|journal \(node|failed:|fence request) $number\b" "${logs[@]}"; then
        unlogged=$((unlogged + count))
        continue
      fi
      reason='' filter='.timelines[].incidents[] | select(.node == $number)'
      ;;
  esac
  seen=$(jq --argjson node "$node" --argjson number "$number" --arg reason "${reason/_/ }" "[$filter] | length" "$tmp/triage.json")
  if ((seen >= count)); then found=$((found + count)); else missed+=("$dir: node$node, $cause: $seen of $count"); fi
done < <(sort "$tmp/deaths" | uniq -c)
name="every logged death is found ($found; $unlogged more are in no log)"
if ((${#missed[@]} == 0)); then ok "$name"; else not_ok "$name" "${missed[@]}"; fi

if jq -e 'any(.cases[].incidents[]?; .phases.lock_recovery.exclusive_ns)' results.json >/dev/null; then expect_same_failovers .; fi

consoles=()
while read -r dir; do consoles+=("$dir"/node*.console); done < <(jq -r '.cases[] | select(.verdict == "pass").dir' results.json)
if ((${#consoles[@]})); then
  # The message about seq_file is the whole bug, and fails no case.
  expect "the ${#consoles[@]} consoles of passed cases have no certain bug and no unread report" \
    '(.bugs[] | select(.doubt == "" and .id != "seq-file-stands-still") | .id, .evidence.file), .nodes[].unread[].text' '' "${consoles[@]}"
fi

summary

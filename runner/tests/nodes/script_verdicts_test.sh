#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the clock, the verdicts and the evidence of script cases on nodes. Takes about five minutes.
# Usage: O2LAB=build/o2lab [KERNEL=debian] runner/tests/nodes/script_verdicts_test.sh
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
export O2LAB_ROOT=$repository
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
limit=900
scripts=$repository/runner/testdata/scripts
run=$tmp/results/latest

run_scripts() {
  code=0
  lab run --kernel "${KERNEL:-debian}" --accel tcg --results "$tmp/results" --bundles "${bundles:-0}" "$@" >"$tmp/out" 2>&1 || code=$?
  sed 's/^/# /' "$tmp/out"
}
# result_has NAME CONDITION: the condition of jq holds for the verdict.json of the script.
result_has() { jq -e "$2" "$(case_dir "$run" "Script.$1")/verdict.json" >/dev/null; }

run_scripts "$scripts"/*.sh
sed 's/^/# /' "$(case_dir "$run" Script.LabClock)/steps.log"
check 'a failed case decides the exit code' test "$code" = 1
check 'a script in real time keeps its topology' result_has RealTime '.verdict == "pass"'
check 'a missing program that is handled gets a warning' result_has RealTime '.warnings[0].text | contains("rsync: not found")'
check "the commands count the lab's time" result_has LabClock '.verdict == "pass"'
check 'the clock skips the waits' result_has LabClock '.ended_ns - .started_ns > 2 * .host_time_ns'
check 'a busy kprobe hides no event' result_has BusyKprobe '.verdict == "pass"'
check 'a death that does not come fails the case' result_has NoDeath '[.messages[].kind // empty] == ["missing_death"]'
check 'a missing program is an error' result_has MissingProgram '.verdict == "error" and [.messages[].kind // empty] == ["setup"]'
check 'a condition cannot hide it' result_has MissingInCondition '.verdict == "error"'
check 'its message has the remedy' grep -q 'SETUP: missing-program.sh:7: .*rsync: not found: .*# Packages:' "$tmp/out"
check 'a failure is dated at the end of its command' result_has LateFailure '.messages[0].ns - .started_ns > 30e9'
check 'that command is a bar of the timeline' grep -q '<rect class="command"[^>]*><title>sleep 30; echo old' "$run/index.html"

run_scripts "$scripts/late-failure.sh" --nodes 1 --format=--fs-features=nosuch
check 'options that mkfs refuses are bad input' test "$code" = 2
check 'the options have changed the set-up' result_has LateFailure '.nodes == 1 and .attempts == 1 and (.messages[0].text | contains("nosuch"))'

shrunk=Nemesis.EachLocalRegionHasItsOwnMembers
bundles=1 run_scripts "$shrunk" --no-faults --shrink 1
check 'the schedule is shrunk' test -d "$(case_dir "$run" "$shrunk").smaller1"
check 'the bundle belongs to the first failure' grep -q vmcore <(tar --zstd -tf "$(case_dir "$run" "$shrunk")/bundle.tar.zst")
check_no_leftovers 'scripts'

summary

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that no command reports success for a run that did not finish. Uses recorded runs that were interrupted or killed, and
# copies of finished runs with a truncated progress.jsonl. Needs no VM and takes a few seconds.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/release_lib.sh
source "$(dirname "$0")/../lib/release_lib.sh"
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX
release=be58cc3
export O2LAB_ROOT=$tmp/tree
unpack_checkout "$O2LAB_ROOT"
add_empty_builds "$O2LAB_ROOT"
cd "$O2LAB_ROOT"
rm cases/expected.toml # it names cases of that release

# edited RUN NAME JQ_FILTER: creates the run edited/NAME, which has only a progress.jsonl. The filter gets the lines of RUN's file
# as one array.
edited() {
  mkdir -p "edited/$2"
  jq -cs "$3 | .[]" "runs/$1/progress.jsonl" >"edited/$2/progress.jsonl"
}

# copy_as_of_today RUN DIRECTORY: copies the run and dates it today, because the nightly report covers the last 24 hours.
copy_as_of_today() {
  local id
  id=$(readlink "runs/$1")
  mkdir -p "$2"
  cp -r "runs/$id" "$2"
  [[ ! -e runs/$id/results.json ]] || jq '.wall_offset_ns = (now - 600) * 1e9 - .started_ns' "runs/$id/results.json" >"$2/$id/results.json"
}
for run in interrupted killed; do
  copy_as_of_today passed "with-$run"
  lab history --results "with-$run" --import "with-$run"/* >/dev/null
  check_o2lab 0 '^Nothing new' morning --results "with-$run"
  copy_as_of_today "$run" "with-$run"
  check_o2lab 1 "^unfinished +$(readlink "runs/$run")" morning --results "with-$run"
  check_o2lab 4 'did not finish' compare runs/passed "runs/$run" --results runs
  check_o2lab 1 'lost: no result for 2 of its 3 rounds' merge "runs/$run" --results merged
  check_o2lab 1 'the run did not finish' report merged/latest
  check_o2lab 1 'the run did not finish' report "runs/$run"
  check "$run: junit.xml has an error" grep -qs '<testsuites .* errors="1"' "runs/$run/junit.xml"
  check "$run: results.ktap has a failure" grep -qs '^not ok' "runs/$run/results.ktap"
  check "$run: the HTML report shows a failure" grep -qs '<header class="fail">' "runs/$run/index.html"
done

mkdir -p edited/no-progress
cp runs/interrupted/results.json edited/no-progress
check_o2lab 1 'the run did not finish' report edited/no-progress

edited passed errors '.[2:4][].case += {verdict: "error", failure_class: "INFRA", seed: 0}' # the first round
check_o2lab 1 '^2 passed, 2 failed' merge edited/errors --results merged
edited filtered filter '.[0].asked.args |= map(sub("(?<flag>--gtest_filter=).*"; "\(.flag)*")) | .[:-1]'
check_o2lab 1 'HeartbeatMode\.RefusesEveryOtherWord: lost' merge edited/filter --results merged
edited filtered no-end '.[:-1]'
check_o2lab 1 'the run did not finish' merge edited/no-end --results merged

for run in no-skips rate; do
  check_o2lab 1 "^problem .*--$run" merge "runs/$run" --results merged
  check_o2lab 1 "^problem .*--$run" report merged/latest
  check_o2lab 1 "^problem .*--$run" run --resume "runs/$run"
  check_o2lab 1 "^problem .*--$run" report "runs/$run"
done

# Simulates a nightly run whose second shard was killed after one of two rounds.
sed -i '4,$d' night/shard-1/*/latest/progress.jsonl
cp -r "$repository/lab/nightly" lab # the scripts merge into the results of their own tree
check_script 1 'lost: no result for 1 of its 2 rounds' lab/nightly/night.sh merge night merged
check_o2lab 1 '1 run did not finish' morning --night merged/latest --out morning.html
# The nightly run cannot be resumed with a different image.
echo '{"hash": "other"}' >build/image/default/image.json
echo night >wanted
NIGHTS=$PWD check_script 1 'nightly run night cannot be resumed' lab/nightly/night-latest.sh continue
summary

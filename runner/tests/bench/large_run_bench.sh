#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Prints CPU time and peak memory of report, merge, history --import and morning for a large run. No VM; needs GNU time and sqlite3.
# Usage: [O2LAB=PROGRAM] [KEEP=DIR] large_run_bench.sh RUN_DIR CASES…      (KEEP: move the generated runs to DIR)
# RUN_DIR is a finished run with one lab and one round. The large run consists of copies of its cases, with their events and
# files: 8 labs, 4 rounds, and a failure in every 50th result. The history has 20 earlier nightly runs, which are 20 % faster.
set -euo pipefail

(($# >= 2)) || { echo 'usage: large_run_bench.sh RUN_DIR CASES…' >&2; exit 2; }
# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
cp -rH "$1" "$tmp/real"
shift
real=$tmp/real
per_copy=$(jq '.cases | length' "$real/results.json")
period=$(jq '(.cases | map(.ended_ns) | max) - .started_ns + 1e10' "$real/results.json")

# make_run DIR FIRST COPIES: creates a run from COPIES copies of the real run, numbered from FIRST. Copy N is in lab N % 8 + 1 and
# is round N % 4 of its cases.
make_run() {
  local dir=$1 from to
  mkdir -p "$dir/cases"
  jq --arg id "${dir##*/}" --argjson first "$2" --argjson copies "$3" --argjson period "$period" '
    .id = $id | .duration_ns = $period * ($copies / 8 | ceil) | .seed as $seed | .cases as $cases | .cases = [
      range($first; $first + $copies) as $n | (($n - $first) / 8 | floor * $period) as $by | $cases[] | .dir as $dir |
      .name += "\($n / 4 | floor)" | .dir += ".\($n)" | .artefacts[].path |= "\($dir).\($n)\(ltrimstr($dir))" |
      .seed = $seed + $n % 4 | .lab = $n % 8 + 1 | .started_ns += $by | .ended_ns += $by + $n * 1000] |
    .cases |= [to_entries[] | if .key % 50 == 49 then .value + {verdict: "fail", failure_class: "CASE",
      messages: [{text: "made to fail", kind: "check"}]} | del(.expected_failure) else .value end]' "$real/results.json" >"$dir/results.json"
  {
    jq -c --slurpfile real <(head -n 1 "$real/progress.jsonl") '{
      asked: ($real[0].asked + {args: ["run", "--repeat", "4"], cases: ([.cases[] | "\(.suite).\(.name)"] | unique)}), run: (.cases = [])},
      {sitting: {first_lab: 0, wall_offset_ns}}, {case: .cases[]}, {ended: ""}' "$dir/results.json"
  } >"$dir/progress.jsonl"
  awk -v first="$2" -v copies="$3" -v period="$period" '
    { line[NR] = $0 }
    END {
      for (start = 0; start < copies; start += 8)
        for (i = 1; i <= NR; i++) {
          by = start / 8 * period; text = line[i]; shifted = ""
          # In each sample of a guest clock, the second number is a host time.
          while (index(line[i], "\"guest_clock\"") && match(text, /\[-?[0-9]+,-?[0-9]+,/)) {
            split(substr(text, RSTART + 1, RLENGTH - 2), point, ",")
            shifted = shifted substr(text, 1, RSTART) point[1] sprintf(",%.0f,", point[2] + by); text = substr(text, RSTART + RLENGTH)
          }
          text = shifted text; comma = index(text, ","); lab = index(text, "\"lab\":"); node = index(text, ",\"node\":")
          for (n = start; n < start + 8 && n < copies; n++)
            printf "{\"ns\":%.0f%s\"lab\":%d%s\n", substr(text, 7, comma - 7) + by, substr(text, comma, lab - comma), (first + n) % 8 + 1, substr(text, node)
        }
    }' "$real/events.jsonl" >"$dir/events.jsonl"
  jq -r '.cases[].dir' "$dir/results.json" | while read -r to; do
    from=${to%.*}
    cp -al "$real/$from" "$dir/$to"
  done
}

# earlier_nights DATABASE: copies the only run in the database to each of the 20 preceding days.
earlier_nights() {
  sqlite3 "$1" "
    CREATE TEMP TABLE days AS SELECT value AS day, value * (SELECT max(id) FROM cases) AS step FROM generate_series(1, 20);
    CREATE TEMP TABLE new AS SELECT * FROM runs, days;
    UPDATE new SET id = id || '-' || day, dir = dir || '-' || day, started_ns = started_ns - day * 86400000000000,
      started = strftime('%Y-%m-%dT%H:%M:%fZ', started, -day || ' days');
    ALTER TABLE new DROP day; ALTER TABLE new DROP step; INSERT INTO runs SELECT * FROM new;
    INSERT INTO cases(id, run, name, folder, flavour, verdict, class, reason, duration_ns, attempts, expected)
      SELECT id + step, run || '-' || day, name, folder, flavour, 'pass', '', '', duration_ns * 4 / 5 + day * 1000000, attempts, '' FROM cases, days;
    INSERT INTO intervals SELECT case_id + step, name, measured_ns + day, lower_ns, upper_ns, ok FROM intervals, days;
    INSERT INTO times SELECT case_id + step, what, seconds FROM times, days"
}

# measure NAME ARGUMENT…: prints the CPU time and peak memory of one o2lab command. Exit code 1 is expected, because the run has
# failures.
measure() {
  local code=0
  env "${env_of_lab[@]}" /usr/bin/time -q -f '%U %S %M' -o "$tmp/time" "$O2LAB" "${@:2}" >"$tmp/out" 2>&1 || code=$?
  ((code <= 1)) || { echo "$1: exit $code: $(tail -n 1 "$tmp/out")" >&2; return 0; }
  awk -v name="$1" '{ printf "  %-17s %7.1f s CPU %6d MiB\n", name, $1 + $2, $3 / 1024 }' "$tmp/time"
}

for cases in "$@"; do
  work=$tmp/$cases
  # Each of the two shards gets complete rounds.
  half=$((4 * ((cases / per_copy + 7) / 8)))
  make_run "$work/whole/20260101T000000Z-0000" 0 $((2 * half))
  make_run "$work/shards/20260101T000000Z-0001" 0 "$half"
  make_run "$work/shards/20260101T000000Z-0002" "$half" "$half"
  whole=$work/whole/20260101T000000Z-0000
  echo "$((2 * half * per_copy)) cases, $(wc -l <"$whole/events.jsonl") events in $(du -m "$whole/events.jsonl" | cut -f1) MiB"
  measure 'history --import' history --results "$work/whole" --import "$whole"
  earlier_nights "$work/whole/history.db"
  measure morning morning --results "$work/whole" --night "${whole##*/}"
  measure report report "$whole"
  measure merge merge --results "$work/merged" "$work"/shards/*
  find "$whole" -maxdepth 1 -name '*.html' -printf '%s\n' |
    awk '{ all += $1; if ($1 > max) max = $1 } END { printf "  HTML: %d pages, %.1f MiB, the largest %.1f MiB\n", NR, all / 2^20, max / 2^20 }'
  if [[ -n ${KEEP:-} ]]; then mv "$work" "$KEEP"; else rm -rf "$work"; fi
done

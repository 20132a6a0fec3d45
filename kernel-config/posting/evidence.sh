# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2016  # the filters of evidence_jq have variables of jq
# Summarises the test results in $results for the cover letters. A run counts only if its kernel had the current version of the
# patch.

# patch_checksums: prints a JSON list of the checksums of these patches, including their variants for older kernels.
patch_checksums() { # PATCH...
  local patch
  for patch; do
    find "$here/fixes" "$here/patches" -name "${patch##*/}" -exec sha256sum {} +
  done | cut -c1-64 | jq -R . | jq -s .
}

# read_run_files: prints the JSON file NAME of each run. Links such as latest are skipped, because they would count a run twice. A
# truncated file from a killed run is ignored.
read_run_files() { # NAME
  if [[ -d $results ]]; then find "$results/" -mindepth 2 -maxdepth 2 -name "$1" -exec jq -c objects {} \; 2>/dev/null; fi
}

# list_stored_case_results: prints one JSON object for each case result of each stored `o2lab run`. A run is included only if its
# kernel is still in the cache, because the kernel's build.json lists the patches.
list_stored_case_results() {
  local run build
  for run in "$results"/*/results.json; do
    if [[ -L ${run%/*} || -e ${run%/*}/reproduction.json || -e ${run%/*}/matrix.json ]]; then continue; fi
    for build in "$cache"/*-"$(jq -r .kernel.hash "$run" 2>/dev/null)"/build.json; do
      jq -c --slurpfile build "$build" '.kernel.flavour as $kernel | .cases[] | select(.flavour == $kernel and (.verdict | IN("pass", "fail")))
        | {case: "\(.suite).\(.name)", $kernel, verdict, known: (.expected_failure.reason // ""), release: $build[0].release,
           sums: [$build[0].patches[].sha256]}' "$run"
    done
  done
}

evidence_jq() { jq -r -L "$here/posting" "include \"evidence\"; $1" "${@:2}"; } # FILTER ARGUMENT...

# query_bug: applies a jq filter to the record of a bug, if the bug has a folder.
query_bug() { # BUG FILTER
  [[ -d ${here%/*}/cases/bugs/$1 ]] || return 0
  O2LAB_ROOT=${here%/*} "${O2LAB:-${here%/*}/build/o2lab}" repro --json "$1" | evidence_jq ".[0] | $2"
}

wrap_evidence() { fold -s -w 68 | sed 's/ $//'; }

# request_test_run: notes for the index that the current posting lacks the results of COMMAND.
request_test_run() { echo "  no test results yet; before sending, run: $1" >>"$work/missing-runs"; } # COMMAND

# print_fix_test_results: prints the results of `o2lab repro` for the bug of the fix, or else the results of `o2lab run` for its
# case, or else those that `make check-fixes` has recorded.
print_fix_test_results() { # NUMBER
  local text bug=${FixOptions[$1.bug]:-} reason=${FixOptions[$1.comment]:-}
  if [[ -z $bug ]]; then
    echo "No reproducer${reason:+ ($reason)}." | wrap_evidence
    return
  fi
  text=$(summarise_repro_results "${patch_of[$1]}" "$bug")
  if [[ -z $text ]]; then text=$(summarise_run_results "${patch_of[$1]}" "$bug"); fi
  if [[ -z $text ]]; then text=$(summarise_recorded_check "$1" "$bug"); fi
  if [[ -z $text ]]; then
    text=$(query_bug "$bug" '.status.seen_on | select(length > 0) | "The bug has been reproduced on Linux \(listed). "')
    text+='We have no recorded test of this version of the patch.'
    request_test_run "o2lab repro $bug --baseline"
  fi
  wrap_evidence <<<"$text"
  if [[ -n ${BUGS_URL:-} ]]; then echo "Reproducer: ${BUGS_URL%/}/$bug"; else echo "Reproducer: cases/bugs/$bug in o2lab"; fi
}

summarise_recorded_check() { # NUMBER BUG
  [[ ${fix_states[$1]} == passed* ]] || return 0
  sed -n "s/^$1 .* $2: \([^;]*\).*/\1/p" "$passed_file" | evidence_jq 'split(", ") | map(recorded_result) | sentences' -R
}

# summarise_run_results: prints how often stored runs reproduced BUG on unpatched kernels, and how often its case failed on kernels
# that include PATCH.
summarise_run_results() { # PATCH BUG
  local name
  [[ -s $work/plain-runs && -d ${here%/*}/cases/bugs/$2 ]] || return 0
  name=$(query_bug "$2" .case)
  evidence_jq '[map(select(.case == $name)) | group_by(.release)[]
    | map(select(.sums == [])) as $before
    | ($before | map(select(.known | contains("cases/bugs/\($bug)/"))) | length) as $shown
    | ($before | map(select(.verdict == "fail")) | length - $shown) as $otherwise
    | map(select(any(.sums[]; IN($sums[])) and (.kernel | test("@") | not))) as $after
    | select($before != [] and $after != [])
    | {linux: .[0].release, unpatched: true, without: {runs: ($before | length), $shown, other: $otherwise},
       with: {runs: ($after | length), failed: ($after | map(select(.verdict == "fail")) | length)}}]
    | sentences' -s --arg bug "$2" --arg name "$name" --argjson sums "$(patch_checksums "$1")" "$work/plain-runs"
}

# summarise_repro_results: prints the results of `o2lab repro`, summed for each pair of kernels.
summarise_repro_results() { # PATCH BUG
  [[ -s $work/reproductions ]] || return 0
  evidence_jq 'def total: {runs: (map(.shown + .clean + .other_failures) | add), shown: (map(.shown) | add), other: (map(.other_failures) | add)};
    map(select(.bug == $bug and any(.good.patches[]?.sha256; IN($sums[]))))
    | group_by([.bad, .good | .release, .flavour, .kernel])
    | map({linux: (.[0].good | .release + (.flavour | if . == "stock" then "" else " (\(.) configuration)" end)),
           without: (map(.bad) | total), with: (map(.good) | total | .failed = .shown + .other)})
    | sentences' -s --arg bug "$2" --argjson sums "$(patch_checksums "$1")" "$work/reproductions"
}

# summarise_series_results: summarises the runs of `o2lab series`. The last kernel of a run must still be in the cache, because its
# build.json lists the patches.
summarise_series_results() {
  local matrix build sums found=no
  sums=$(patch_checksums "${patches[@]:fixes_end}")
  while IFS= read -r matrix; do
    for build in "$cache"/*-"$(jq -r '.parts[-1].hash' <<<"$matrix")"/build.json; do
      jq -e --argjson sums "$sums" --argjson count $((${#patches[@]} - fixes_end)) \
        '[.patches[].sha256 | select(IN($sums[]))] | length == $count' "$build" >/dev/null || continue
      found=yes
      jq -r --arg release "$(jq -r .release "$build")" '"On Linux \($release), \(.cases | length) test cases ran "
        + "\([.cases[][] | select(. != "skip")] | length) times at points of the series, with \(.problems | length) unexpected results."' <<<"$matrix" |
        wrap_evidence
    done
  done < <(read_run_files matrix.json)
  if [[ $found == no ]]; then
    echo 'We have no recorded test of this version of the series.'
    request_test_run 'o2lab series'
  fi
}

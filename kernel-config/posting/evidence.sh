# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# What the runs stored in $results say of a patch. A run counts only if its kernel had the patch as it is today.

# sums_of: a JSON list of the checksums of these patches' texts, for all versions.
sums_of() { # PATCH...
  local patch
  for patch; do
    find "$here/fixes" "$here/patches" -name "${patch##*/}" -exec sha256sum {} +
  done | cut -c1-64 | jq -R . | jq -s .
}

# stored: this file of each run. Links such as latest would count a run twice; a run that was killed may have left half a file.
stored() { # NAME
  if [[ -d $results ]]; then find "$results/" -mindepth 2 -maxdepth 2 -name "$1" -exec jq -c objects {} \; 2>/dev/null; fi
}

# plain_runs: each case of each stored run whose kernel is still in the cache, which says what it was made of.
plain_runs() {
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

# fix_evidence: the runs of the bug by `o2lab repro`, or else those of its case by `o2lab run`.
fix_evidence() { # PATCH BUG|(REASON)
  local text
  if [[ -z $2 || $2 == \(* ]]; then
    echo "No reproducer${2:+ $2}." | fold -s -w 68 | sed 's/ $//'
    return
  fi
  text=$(repro_evidence "$@")
  if [[ -z $text ]]; then text=$(run_evidence "$@"); fi
  printf '%s\n' "${text:-"\$ o2lab repro $2 --both"$'\n'No stored run with this version of the patch.}"
}

# run_evidence: Linux as it is, where the run has recognised the bug, against kernels that have the patch among others.
run_evidence() { # PATCH BUG
  local name
  name=$(sed -n 's/^case *= *"\(.*\)".*/\1/p' "${here%/*}/cases/bugs/$2/bug.toml" 2>/dev/null) || return 0
  jq -rs --arg bug "$2" --arg name "$name" --argjson sums "$(sums_of "$1")" '
    map(select(.case == $name)) | group_by(.release)[]
    | map(select(.sums == [])) as $before
    | ($before | map(select(.known | contains("cases/bugs/\($bug)/"))) | length) as $shown
    | ($before | map(select(.verdict == "fail")) | length - $shown) as $otherwise
    | map(select(any(.sums[]; IN($sums[])) and (.kernel | test("@") | not))) as $after
    | select($before != [] and $after != [])
    | "$ o2lab run --selection all --kernel KERNEL \($name)", "Linux \(.[0].release):",
      "  before: \($shown) of \($before | length) runs show it\(if $otherwise > 0 then ", \($otherwise) failed otherwise" else "" end)"
        + " (\($before[0].kernel): no patch)",
      "  after:  \($after | map(select(.verdict == "fail")) | length) of \($after | length) runs fail (\($after[0].kernel): all fixes, the series)"
    ' "$work/plain-runs"
}

# repro_evidence: added up for each pair of kernels.
repro_evidence() { # PATCH BUG
  stored reproduction.json | jq -rs --arg bug "$2" --argjson sums "$(sums_of "$1")" '
    def rate: "\(map(.shown) | add) of \(map(.shown + .clean + .other_failures) | add) runs show it"
      + (map(.other_failures) | add | if . > 0 then ", \(.) failed otherwise" else "" end) + " (\(.[0].kernel))";
    map(select(.bug == $bug and any(.good.patches[]?.sha256; IN($sums[]))))
    | group_by([.bad, .good | .release, .flavour, .kernel])
    | select(length > 0)
    | "$ o2lab repro \($bug) --both",
      (.[] | "Linux \(.[0].good.release), flavour \(.[0].good.flavour):", "  before: \(map(.bad) | rate)", "  after:  \(map(.good) | rate)")'
}

# series_evidence: the matrices of `o2lab series` whose last kernel is still in the cache, which says what it was made of.
series_evidence() {
  local matrix build sums found=no
  sums=$(sums_of "${patches[@]:fixes_end}")
  echo '$ o2lab series'
  while IFS= read -r matrix; do
    for build in "$cache"/*-"$(jq -r '.parts[-1].hash' <<<"$matrix")"/build.json; do
      jq -e --argjson sums "$sums" --argjson count $((${#patches[@]} - fixes_end)) \
        '[.patches[].sha256 | select(IN($sums[]))] | length == $count' "$build" >/dev/null || continue
      found=yes
      jq -r --arg release "$(jq -r .release "$build")" '"Linux \($release): \(.cases | length) cases, "
        + "\([.cases[][] | select(. != "skip")] | length) runs at points of the series,\n  \(.problems | length) unexpected results"' <<<"$matrix"
    done
  done < <(stored matrix.json)
  if [[ $found == no ]]; then echo 'No stored run with this version of the series.'; fi
}

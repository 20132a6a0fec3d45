# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Describes the fixes and their bugs as one JSON object, the model. judge.jq decides from the model and the stored trials.

hash_of_files() { # PATH...: hashes the names and contents of these files and directories of the repository, except bug.toml
  local path
  for path; do
    if [[ -e $root/$path ]]; then (cd "$root" && find "$path" -type f ! -name bug.toml -print0 | LC_ALL=C sort -z | xargs -0 -r sha256sum); fi
  done | short_sha256
}

# hash_of_bug: hashes the folder of a bug, and the file that defines its case, which may be outside the folder. Of bug.toml, only
# the keys in RECORD count, so that a change of the others repeats no run.
hash_of_bug() { # ID CASE RECORD
  local files
  mapfile -t files < <(cd "$root" && grep -rlE --include='*.cc' "\(${2/./, }[,)]" cases | LC_ALL=C sort)
  { echo "$3" && hash_of_files "cases/bugs/$1" "${files[@]}"; } | short_sha256
}

# print_fix_checksums: prints "VERSION NUMBER SHA256" for each fix that applies to each version. build.json has the same checksums.
print_fix_checksums() {
  local texts
  texts=$(list_fix_texts)
  paste -d' ' <(cut -d' ' -f1,2 <<<"$texts") <(cut -d' ' -f3- <<<"$texts" | xargs -rd '\n' sha256sum | grep -oE '^.?[0-9a-f]{64}' | tr -dc '0-9a-f\n')
}

print_fixes_json() {
  local name number reviewed checksums
  checksums=$(print_fix_checksums)
  for name in "${fix_names[@]}"; do
    number=${name%%-*} reviewed=false
    if has_review "$number"; then reviewed=true; fi
    echo "$number $name ${fix_hashes[$number]} ${fix_states[$number]} ${FixOptions[$number.needs]:--} $reviewed"
  done | jq -Rn --arg checksums "$checksums" '
    ($checksums | split("\n") | map(split(" "))) as $sums
    | [inputs | split(" ") as [$number, $name, $hash, $state, $needs, $reviewed]
      | {key: $number, value: {$number, $name, $hash, $state, needs: [$needs | scan("[0-9]+")], reviewed: ($reviewed == "true"),
          sums: ($sums | map(select(.[1] == $number) | {key: .[0], value: .[2]}) | from_entries)}}]
    | from_entries'
}

# print_bugs_json: prints the bugs whose bad kernel omits a fix.
print_bugs_json() {
  local id name record bug
  O2LAB_ROOT=$root "$o2lab" repro --json | jq -rc '.[] | select(.bad.without != [])
    | (.good // {patches: [], series_end: "", linux: "", without: []}) as $good
    | .id, .case, {title, case, kernels, linux, symptom, bad, good, expect},
      {id, title, case, without: .bad.without,
       flavour: (.kernels | map(select(startswith("debian") | not)) | if any(. == "stock") then "stock" else .[0] end),
       has_own_patches: (.bad.patches != [] or .bad.series_end != ""),
       other_differences: [(("patches", "series_end", "linux") as $key | select(.bad[$key] != $good[$key]) | $key),
         (select($good.without != []) | "the fixes that [good] omits")],
       seconds: .expect.one_run_s, rate: .expect.rate}' |
    while read -r id && read -r name && read -r record && read -r bug; do
      echo "${bug%\}},\"files_hash\":\"$(hash_of_bug "$id" "$name" "$record")\"}"
    done
}

print_model() {
  local fixes_json bugs_json
  fixes_json=$(print_fixes_json)
  bugs_json=$(print_bugs_json)
  jq -s -L "$here/check-fixes" --arg versions "${versions[*]}" --arg selected "${selected[*]}" --arg default "$default_version" \
    --argjson quick "$quick" --argjson repeat "$repeat" --argjson whole_kernels "$whole_kernels" 'include "judge";
    {versions: ($versions | split(" ")), selected: ($selected | split(" ")), $default, $quick, $repeat, $whole_kernels,
     fixes: .[0], bugs: .[1:]} | complete_model' <<<"$fixes_json$bugs_json"
}

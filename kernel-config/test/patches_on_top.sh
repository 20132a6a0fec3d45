# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Checks that the planted defects and the kernels of bug folders apply, in the git repository that series.sh has made.

# Prints "FOLDER|KERNEL|LINUX|SERIES_END|WITHOUT|PATCHES" for the bad and the good kernel of each bug in a checkout.
list_bug_kernels() { # CHECKOUT
  O2LAB_ROOT=$1 "$REAL_O2LAB" repro --json | jq -r '.[] | . as $bug | ("bad", "good") as $kernel | .[$kernel] | objects
    | [$bug.dir, $kernel, if .linux == "" then $bug.linux else .linux end, .series_end, (.without, .patches | join(" "))] | join("|")'
}

list_kernels_of_all_bugs() {
  local releases=${here%/*}/runner/testdata/releases archive checkout
  list_bug_kernels "${here%/*}"
  for archive in "$releases"/*.tar.xz; do
    checkout=$scratch/released/$(basename "$archive" .tar.xz)
    [[ $(tar -tf "$archive") == */bug.toml* ]] || continue
    mkdir -p "$checkout"
    tar -xf "$archive" -C "$checkout" cases
    ln -s "$here" "$checkout/kernel-config"
    list_bug_kernels "$checkout" | grep -vFf <(sed '/^#/d; s/$/|/' "$releases/superseded-bugs")
  done
}

check_patches_on_top() {
  local file folder kernel linux end without own_patches names omitted_fixes
  local -A applied=() omitted_today=()
  for file in "$here"/planted/*.patch; do expect_applies "planted/${file##*/}" whole '' "$file"; done
  if [[ $source_base == 6.12 ]]; then
    for file in "$here"/planted/[a-z]*/*.patch; do expect_applies "${file#"$here/"}" none '' "$file"; done
  fi
  while IFS='|' read -r folder kernel linux end without own_patches; do
    if [[ ${linux:-$source_base} != "$source_base" || -z $without$own_patches ]] || has_fix_for_other_versions "$without"; then continue; fi
    read -ra names <<<"$own_patches"
    expect_applies "the $kernel kernel of $folder" "${end:-whole}" "$without" "${names[@]/#/$folder/}"
    if [[ $kernel == bad && -n $without ]]; then expect_bug_stays_unfixed "$folder"; fi
  done <"$scratch/bug-kernels"
}

# If a part of a fix gets a new number, the kernel of an old folder still builds, but may no longer have the bug.
expect_bug_stays_unfixed() { # FOLDER
  local number
  for number in ${omitted_today[${1##*/}]=${omitted_fixes[*]}}; do
    if [[ " ${omitted_fixes[*]} " == *" $number "* ]]; then pass_check; else fail_check "the bad kernel of $1 has fix $number: add omitted_with="; fi
  done
}

# Succeeds if one of these fixes is in fixes/series, but does not apply to this version of Linux.
has_fix_for_other_versions() { # 'NUMBER...'
  local number
  for number in $1; do
    if [[ ${patches[*]} != */"$number"-* ]] && grep -q "^$number-" "$here/fixes/series"; then return 0; fi
  done
  return 1
}

# Only the index is patched, which is faster. Most folders of a release equal today's, so each combination is tried once.
expect_applies() { # WHAT TAG 'OMITTED_FIX...' PATCH...
  local base=$2 patches omitted file Variant on_top=() key
  local -A Selection=()
  copy_record Series Selection
  read -ra omitted <<<"$3"
  if [[ $base != whole ]]; then series_truncate Selection "$(git_here rev-list --count "none..$base")"; fi
  fixes_remove Selection Source "${omitted[@]}"
  split_lines patches "${Selection[patches]}"
  read -ra omitted_fixes <<<"${Selection[omitted]}"
  key="$base ${omitted_fixes[*]}"
  for file in "${@:4}"; do
    find_patch_variant Variant Source "$file" || fail_check "$1: $file does not exist"
    if [[ -n $Variant ]]; then on_top+=("$Variant") key+=$(<"$Variant"); fi
  done
  [[ -z ${applied[$key]:-} ]] || return 0
  applied[$key]=yes
  if [[ -n $3 ]]; then base=none; else patches=(); fi
  git_here read-tree "$base"
  if out=$(git_here apply --cached --allow-empty "${patches[@]}" "${on_top[@]}" 2>&1 </dev/null); then
    pass_check
  else
    fail_check "$1 does not apply to Linux $source_base"
  fi
}

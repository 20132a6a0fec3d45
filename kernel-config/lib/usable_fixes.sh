# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Finds out which fixes apply to a source together with the series, and gives the reason for each other fix.
#
# With FIXES=usable, every stored variant of a fix is tried, and left_out_fixes[] gets "NUMBER<TAB>REASON" for each fix that the
# kernel lacks. broken_fixes.sh appends such lines to the file broken_fixes_file.

fix_is_present='already in this source'
left_out_fixes=()

# drop_unusable_fixes: removes the fixes that cannot be used in this build from fixes[], and prints the reasons.
drop_unusable_fixes() {
  local key record fix kept=() number reason variant
  local -A reasons=() variants=()
  require_cache_dir
  key=$({
    printf '%s\n' "$source_id"
    cat "$here"/lib/{,usable_}fixes.sh "$here/fixes/series" "${fixes[@]}" "${patches[@]}"
    if [[ ${FIXES:-} == usable ]]; then
      printf '%s\n' "$flavour" "${LEAVE_OUT:-}"
      print_all_fix_files
    fi
  } | short_sha256)
  broken_fixes_file=$cache/fixes/$key-broken
  record=$cache/fixes/$key
  if [[ -f $broken_fixes_file ]]; then record+=-$(short_sha256 <"$broken_fixes_file"); fi
  if [[ ! -f $record ]]; then
    prepare_source_for_patch_check
    mkdir -p "${record%/*}"
    reason=$(fixes_list_rejected)
    printf '%s\n' "$reason" >"$record.$$"
    mv "$record.$$" "$record"
  fi
  while IFS=$'\t' read -r number reason variant; do
    if [[ -n $variant ]]; then variants[$number]=$here/fixes/$variant; elif [[ -n $number ]]; then reasons[$number]=$reason; fi
  done <"$record"
  for fix in "${fixes[@]}"; do
    number=${fix##*/} number=${number%%-*}
    reason=${reasons[$number]:-}
    if [[ -z $reason ]]; then
      kept+=("${variants[$number]:-$fix}")
    elif [[ ${FIXES:-} == usable && $reason != "$fix_is_present" ]]; then
      left_out_fixes+=("$number"$'\t'"$reason")
    fi
  done
  fixes=("${kept[@]}")
  while IFS= read -r reason; do
    notice "left out: fixes $reason"
  done < <(awk -F'\t' 'NF == 2 { of[$2] = of[$2] " " $1 } END { for (reason in of) print substr(of[reason], 2) ": " reason }' "$record" | sort)
}

print_all_fix_files() { find "$here/fixes/" -type f -print0 | LC_ALL=C sort -z | xargs -0 cat; }

# fixes_list_rejected: prints "NUMBER<TAB>REASON" for each fix that must be left out, and "NUMBER<TAB>variant<TAB>FILE" for each that
# needs another variant. The series has priority over the fixes. Run this function in a subshell.
fixes_list_rejected() {
  local scratch stage rejected for_series
  scratch=$(mktemp -d "$cache/try.XXXXXX")
  # shellcheck disable=SC2064  # expand now: the local variable is gone when the trap runs
  trap "rm -rf '$scratch'" EXIT
  stage=$scratch/stage
  rejected=$(fixes_apply_usable "$stage" '')
  if [[ -n $(list_failing_series_patches "$stage") ]]; then
    for_series=$(fixes_apply_usable "$stage" "$(touched_paths "${patches[@]}")")
    # If the series fails even without the fixes that conflict with it, they are kept, and the build reports the series as the cause.
    if [[ -z $(list_failing_series_patches "$stage") ]]; then rejected=$for_series; fi
  fi
  printf '%s' "$rejected"
}

# list_failing_series_patches STAGE: prints the patches of the series that do not apply on top of STAGE, which stays unchanged.
list_failing_series_patches() {
  local patch
  rm -rf "$1.series"
  cp -al "$1" "$1.series"
  for patch in "${patches[@]}"; do apply_if_clean "$patch" "$1.series" || printf '%s\n' "$patch"; done
}

# fixes_apply_usable: applies the usable fixes to a new STAGE, and prints the others in the format of fixes_list_rejected. A fix to
# one of SERIES_PATHS must not cause a patch of the series to fail.
fixes_apply_usable() { # STAGE SERIES_PATHS
  local fix number reason needs variant present missing=' ' all_variants=("${fixes[@]}")
  if [[ ${FIXES:-} == usable ]]; then all_variants+=("$here"/fixes/{,*/}*.patch); fi
  copy_files_to_staging_dir "$1" "${all_variants[@]}" "${patches[@]}"
  for fix in "${fixes[@]}"; do
    number=${fix##*/} number=${number%%-*}
    needs=${fix_options[$number.needs]:-}
    if patch_applies "$fix" "$1" -R; then
      reason=$fix_is_present
    elif reason=$(grep -s -m1 "^$number"$'\t' "$broken_fixes_file"); then
      reason=${reason#*$'\t'}
    elif [[ ${FIXES:-} == usable && " ${LEAVE_OUT:-} " == *" $number "* ]]; then
      reason='the other kernel of the comparison cannot have it'
    elif [[ -n $needs && $missing =~ \ (${needs//,/|})\  ]]; then
      reason='depends on another fix that is left out'
    elif apply_fix "$fix" "$@"; then
      continue
    fi
    if [[ $reason != "$fix_is_present" ]]; then
      # The source may have this fix together with a later one that has changed its lines.
      : "${present=$(work=$1 list_present_fixes)}"
      if grep -qx "$number" <<<"$present"; then reason=$fix_is_present; fi
    fi
    if [[ ${FIXES:-} == usable && $reason == @(does not apply|this source has no)* ]] && apply_other_variant "$fix" "$@"; then
      printf '%s\tvariant\t%s\n' "$number" "${variant#"$here/fixes/"}"
      continue
    fi
    if [[ $reason != "$fix_is_present" ]]; then missing+="$number "; fi
    printf '%s\t%s\n' "$number" "$reason"
  done
}

# apply_fix FIX STAGE SERIES_PATHS: applies one variant of a fix, or sets reason and fails.
apply_fix() {
  local name=${1##*/} word failing
  word=${fix_options[${name%%-*}.uses]:-}
  reason="this source has no $word"
  if [[ -n $word ]] && grep -qw "$word" "$1" && ! grep -rqw --include='*.[ch]' "$word" "$pristine/fs/ocfs2"; then return 1; fi
  reason='does not apply to this source'
  if [[ -n $3 ]] && grep -qxF "$3" <<<"$(touched_paths "$1")"; then
    rm -rf "$2.fixed"
    cp -al "$2" "$2.fixed"
    apply_if_clean "$1" "$2.fixed" || return 1
    reason='the series does not apply on top'
    failing=$(list_failing_series_patches "$2.fixed")
    if [[ -n $failing ]] && grep -qvxF "$(list_failing_series_patches "$2")" <<<"$failing"; then return 1; fi
  fi
  apply_if_clean "$1" "$2"
}

# apply_other_variant FIX STAGE SERIES_PATHS: a tree between two recorded versions, or one with backports, may fit the text for
# another version. Sets variant to the file that it has applied. Otherwise fails, and sets reason if the source has a variant.
apply_other_variant() {
  local first_reason=$reason
  for variant in "$here"/fixes/{,*/}"${1##*/}"; do
    if [[ ! -s $variant || $variant == "$1" ]]; then continue; fi
    if patch_applies "$variant" "$2" -R; then
      reason=$fix_is_present
      return 1
    fi
    if apply_fix "$variant" "${@:2}"; then return 0; fi
  done
  reason=$first_reason
  return 1
}

# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Finds out which fixes apply to a source together with the series, and gives the reason for each other fix. With FIXES=usable,
# every stored variant of a fix is tried. fixes.sh describes the fields of SERIES that receive the results.

fix_is_present='already in this source'

# drop_unusable_fixes SERIES SOURCE FLAVOUR: removes the fixes that cannot be used in this build, and prints the reasons.
drop_unusable_fixes() {
  local -n series=$1 source=$2
  local key record fixes patches fix kept=() left_out=() number reason variant
  local -A reasons=() variants=()
  split_lines fixes "${series[fixes]}"
  split_lines patches "${series[patches]}"
  require_cache_dir
  key=$({
    printf '%s\n' "${source[id]}"
    cat "$here"/lib/{,usable_}fixes.sh "$here/fixes/series" "${fixes[@]}" "${patches[@]}"
    if wants_usable_fixes "$1"; then
      printf '%s\n' "$3" "${series[leave_out]:-}"
      print_all_fix_files
    fi
  } | short_sha256)
  series[broken_file]=$cache/fixes/$key-broken
  record=$cache/fixes/$key
  if [[ -f ${series[broken_file]} ]]; then record+=-$(short_sha256 <"${series[broken_file]}"); fi
  if [[ ! -f $record ]]; then
    prepare_source_for_patch_check "$2" "${series[file]}" "$3"
    mkdir -p "${record%/*}"
    reason=$(fixes_list_rejected "$1" "$2")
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
    elif wants_usable_fixes "$1" && [[ $reason != "$fix_is_present" ]]; then
      left_out+=("$number"$'\t'"$reason")
    fi
  done
  series[fixes]=$(join_lines "${kept[@]}")
  series[left_out]=$(join_lines "${left_out[@]}")
  while IFS= read -r reason; do
    notice "left out: fixes $reason"
  done < <(awk -F'\t' 'NF == 2 { of[$2] = of[$2] " " $1 } END { for (reason in of) print substr(of[reason], 2) ": " reason }' "$record" | sort)
}

print_all_fix_files() { find "$here/fixes/" -type f -print0 | LC_ALL=C sort -z | xargs -0 cat; }

# fixes_list_rejected: prints "NUMBER<TAB>REASON" for each fix that must be left out, and "NUMBER<TAB>variant<TAB>FILE" for each that
# needs another variant. The series has priority over the fixes. Run this function in a subshell.
fixes_list_rejected() { # SERIES SOURCE
  local scratch stage rejected for_series
  scratch=$(mktemp -d "$cache/try.XXXXXX")
  # shellcheck disable=SC2064  # expand now: the local variable is gone when the trap runs
  trap "rm -rf '$scratch'" EXIT
  stage=$scratch/stage
  rejected=$(fixes_apply_usable "$1" "$2" "$stage" '')
  if [[ -n $(list_failing_series_patches "$1" "$stage") ]]; then
    for_series=$(fixes_apply_usable "$1" "$2" "$stage" "$(paths_touched_by_series "$1")")
    # If the series fails even without the fixes that conflict with it, they are kept, and the build reports the series as the cause.
    if [[ -z $(list_failing_series_patches "$1" "$stage") ]]; then rejected=$for_series; fi
  fi
  printf '%s' "$rejected"
}

# list_failing_series_patches SERIES STAGE: prints the patches that do not apply on top of STAGE, which stays unchanged.
list_failing_series_patches() {
  local -n series=$1
  local patches patch
  split_lines patches "${series[patches]}"
  rm -rf "$2.series"
  cp -al "$2" "$2.series"
  for patch in "${patches[@]}"; do apply_if_clean "$patch" "$2.series" || printf '%s\n' "$patch"; done
}

# fixes_apply_usable: applies the usable fixes to a new STAGE, and prints the others in the format of fixes_list_rejected. A fix to
# one of SERIES_PATHS must not cause a patch of the series to fail.
fixes_apply_usable() { # SERIES SOURCE STAGE SERIES_PATHS
  local -n series=$1 source=$2
  local stage=$3 fixes patches fix number reason needs uses result present missing=' ' variant_files=()
  local -A FixOptions=() Trial=([series]="$1" [pristine]="${source[pristine]}" [stage]="$3" [series_paths]="$4")
  read_fix_list FixOptions
  split_lines fixes "${series[fixes]}"
  split_lines patches "${series[patches]}"
  if wants_usable_fixes "$1"; then variant_files=("$here"/fixes/{,*/}*.patch); fi
  copy_files_to_staging_dir "${source[pristine]}" "$stage" "${fixes[@]}" "${variant_files[@]}" "${patches[@]}"
  for fix in "${fixes[@]}"; do
    number=${fix##*/} number=${number%%-*}
    needs=${FixOptions[$number.needs]:-} uses=${FixOptions[$number.uses]:-}
    if patch_applies "$fix" "$stage" -R; then
      reason=$fix_is_present
    elif reason=$(grep -s -m1 "^$number"$'\t' "${series[broken_file]}"); then
      reason=${reason#*$'\t'}
    elif wants_usable_fixes "$1" && [[ " ${series[leave_out]:-} " == *" $number "* ]]; then
      reason='the other kernel of the comparison cannot have it'
    elif [[ -n $needs && $missing =~ \ (${needs//,/|})\  ]]; then
      reason='depends on another fix that is left out'
    elif reason=$(apply_fix Trial "$fix" "$uses"); then
      continue
    fi
    if [[ $reason != "$fix_is_present" ]]; then
      # The source may have this fix together with a later one that has changed its lines.
      : "${present=$(list_present_fixes "$2" "$stage")}"
      if grep -qx "$number" <<<"$present"; then reason=$fix_is_present; fi
    fi
    if wants_usable_fixes "$1" && [[ $reason == @(does not apply|this source has no)* ]]; then
      if result=$(apply_other_variant Trial "$fix" "$uses"); then
        printf '%s\tvariant\t%s\n' "$number" "${result#"$here/fixes/"}"
        continue
      fi
      reason=${result:-$reason}
    fi
    if [[ $reason != "$fix_is_present" ]]; then missing+="$number "; fi
    printf '%s\t%s\n' "$number" "$reason"
  done
}

# apply_fix TRIAL FIX USES: applies one variant of a fix to the stage of the trial, or prints the reason and fails. USES is the
# value of the fix's option uses=.
apply_fix() {
  local -n trial=$1
  local stage=${trial[stage]} failing
  if [[ -n $3 ]] && grep -qw "$3" "$2" && ! grep -rqw --include='*.[ch]' "$3" "${trial[pristine]}/fs/ocfs2"; then
    echo "this source has no $3"
    return 1
  fi
  local reason='does not apply to this source'
  if [[ -n ${trial[series_paths]} ]] && grep -qxF "${trial[series_paths]}" <<<"$(touched_paths "$2")"; then
    rm -rf "$stage.fixed"
    cp -al "$stage" "$stage.fixed"
    apply_if_clean "$2" "$stage.fixed" || { echo "$reason" && return 1; }
    reason='the series does not apply on top'
    failing=$(list_failing_series_patches "${trial[series]}" "$stage.fixed")
    if [[ -n $failing ]] && grep -qvxF "$(list_failing_series_patches "${trial[series]}" "$stage")" <<<"$failing"; then echo "$reason" && return 1; fi
  fi
  apply_if_clean "$2" "$stage" || { echo "$reason" && return 1; }
}

# apply_other_variant TRIAL FIX USES: a tree between two recorded versions, or one with backports, may fit the text for another
# version. Prints the file that it has applied. Otherwise fails, and prints fix_is_present if the source has a variant.
apply_other_variant() {
  local -n trial=$1
  local variant
  for variant in "$here"/fixes/{,*/}"${2##*/}"; do
    if [[ ! -s $variant || $variant == "$2" ]]; then continue; fi
    if patch_applies "$variant" "${trial[stage]}" -R; then echo "$fix_is_present" && return 1; fi
    if apply_fix "$1" "$variant" "$3" >/dev/null; then echo "$variant" && return 0; fi
  done
  return 1
}

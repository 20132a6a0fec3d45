# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Selects which fixes for mainline bugs (fixes/series) are applied to a source before the series.
#
# fixes_load sets fixes[] to all fixes for the source's version. prepend_fixes_to_series keeps those that apply together with the
# series, prepends them to patches[], where they count towards the first part, and sets fixes_end to their number.

# shellcheck source=/dev/null
. "${BASH_SOURCE[0]%/*}/usable_fixes.sh"

# read_fix_list: sets fix_names[] to the file names in fixes/series, and fix_options[NUMBER.OPTION] to their options. The comment
# after a fix is the option `comment`.
read_fix_list() {
  local list=$here/fixes/series line name words word
  fix_names=()
  declare -gA fix_options=() fixes_omitted_with=()
  while IFS= read -r line || [[ -n $line ]]; do
    read -r name words <<<"${line%%#*}"
    if [[ -z $name ]]; then continue; fi
    [[ ! -v fix_options[${name%%-*}.set] ]] || die 2 "$list: two fixes have the number ${name%%-*}: renumber one of them"
    fix_names+=("$name")
    fix_options[${name%%-*}.set]=lab
    if [[ $line == *'# '* ]]; then fix_options[${name%%-*}.comment]=${line#*# }; fi
    for word in $words; do
      [[ $word =~ ^(set=(core|full|lab)|upstream=(first|ready|hold|posted|merged)|(bug|group|needs|after|since|uses|omitted_with)=.+)$ ]] ||
        die 2 "$list: $name: invalid option $word: the first lines of that file list the options"
      fix_options[${name%%-*}.${word%%=*}]=${word#*=}
      if [[ $word == omitted_with=* ]]; then fixes_omitted_with[${word#*=}]+=" ${name%%-*}"; fi
    done
  done <"$list"
}

# FIXES=core and FIXES=full select the fixes of a DKMS package, for the lab's kernels and for the package itself.
fixes_load() {
  local list=$here/fixes/series name found since
  fixes=() fixes_end=0
  declare -gA fix_options=() fixes_omitted_with=()
  [[ ${FIXES:-all} =~ ^(all|usable|full|core|none)$ ]] || die 2 "FIXES=$FIXES: invalid value: use all, full, core or none"
  if [[ ($series_file == none && ${FIXES:-} != usable) || ${FIXES:-} == none || ! -f $list ]]; then return; fi
  # If the user's series file itself lists a patch from fixes/, no further fixes are added.
  for name in "${patches[@]}"; do
    if [[ ${name%/*} -ef $here/fixes || ${name%/*/*} -ef $here/fixes ]]; then return; fi
  done
  read_fix_list
  for name in "${fix_names[@]}"; do
    find_patch_variant "$here/fixes/$name" || die 2 "$list: no such patch: $name"
    since=${fix_options[${name%%-*}.since]:-}
    if [[ -n $since ]] && (($(version_number "$source_base") < $(version_number "$since"))); then continue; fi
    case ${FIXES:-all}/${fix_options[${name%%-*}.set]} in core/full | core/lab | full/lab) continue ;; esac
    if [[ -n $found ]]; then fixes+=("$found"); fi
  done
}

fix_number() { # PATH
  local name=${1##*/}
  printf '%s' "${name%%-*}"
}

prepend_fixes_to_series() {
  local i
  # The lab's own series was tested with all fixes on the recorded package version, so that combination needs no check.
  if ((${#fixes[@]})) && [[ $source_version != "$recorded_version" || ! $series_file -ef $here/patches/series || ${FIXES:-} == usable ]]; then
    drop_unusable_fixes
  fi
  fixes_end=${#fixes[@]}
  patches=("${fixes[@]}" "${patches[@]}")
  for i in "${!part_ends[@]}"; do part_ends[i]=$((part_ends[i] + fixes_end)); done
}

# report_applied_fixes: reports how many of the lab's fixes are applied before a user's series. Those fixes, and not the series, may
# be the reason why a case passes.
report_applied_fixes() {
  if ((fixes_end == 0)) || [[ $series_file -ef $here/patches/series || $mode == files || ${SERIES_END:-} == none || ${FIXES:-} == usable ]]; then return; fi
  notice "patches from kernel-config/fixes that are applied before your series: $fixes_end; set FIXES=none to leave them out"
}

# list_fixes_if_unpatched: for a kernel without any patch, prints the numbers of the fixes for its version.
list_fixes_if_unpatched() (
  if ((${#patches[@]})); then return; fi
  series_file=$here/patches/series FIXES=all fixes_load
  for fix in "${fixes[@]##*/}"; do printf '%s\n' "${fix%%-*}"; done
)

# list_present_fixes: prints the numbers of the patches in fixes/ that the source already contains. Runs do not allow for their bugs.
# The lab's patches are reverted from the last to the first, because each may have changed the lines of an earlier one.
list_present_fixes() (
  if [[ $source_version == "$recorded_version" ]]; then return; fi
  membership=() stage=$work/present-fixes
  patches='' series_file=$here/patches/series FIXES=all fixes_load
  if ((${#fixes[@]} == 0)); then return; fi
  while read -r entry _; do
    if find_patch_variant "$here/patches/$entry" && [[ -n $found ]]; then membership=("$found" "${membership[@]}"); fi
  done < <(grep '^[^#]' "$here/patches/series")
  copy_files_to_staging_dir "$stage" "${fixes[@]}" "${membership[@]}"
  for patch in "${membership[@]}"; do
    if patch_applies "$patch" "$stage" -R; then revert_patch "$patch" "$stage"; fi
  done
  for ((i = ${#fixes[@]} - 1; i >= 0; i--)); do
    # With less context, the revert of a small fix can apply at a wrong place. The fix itself then applies too.
    if patch_applies "${fixes[i]}" "$stage" -R ||
      { patch_applies "${fixes[i]}" "$stage" -R -F2 && ! patch_applies "${fixes[i]}" "$stage" -F2; }; then
      revert_patch "${fixes[i]}" "$stage"
      printf '%s\n' "$(fix_number "${fixes[i]}")"
    fi
  done
  rm -rf "$stage"
)

revert_patch() { patch -R -p1 -F2 -f -s --no-backup-if-mismatch -d "$2" -i "$1" </dev/null >/dev/null; } # PATCH DIR

patch_applies() { patch --dry-run -p1 -F0 -f -s -d "$2" -i "$1" "${@:3}" </dev/null >/dev/null 2>&1; } # PATCH DIR [OPTION]

apply_if_clean() { patch_applies "$1" "$2" && patch -p1 -F0 -f -s --no-backup-if-mismatch -d "$2" -i "$1" </dev/null >/dev/null; } # PATCH DIR

# fixes_remove: removes these fixes from patches[], and sets omitted_fixes[] to the numbers of all removed fixes. A number also
# stands for the fixes that name it in omitted_with=, unless the caller chooses among those itself or WITHOUT_EXACTLY is set.
fixes_remove() { # NUMBER...
  local number others other
  omitted_fixes=()
  for number; do
    # Fix 0009 has been withdrawn, but bug.toml files of earlier releases name it.
    if [[ $number == 0009 ]]; then continue; fi
    remove_one_fix "$number" || die 2 "WITHOUT=$number: no such fix is applied to Linux $source_version: see $here/fixes/series"
    others=${fixes_omitted_with[$number]:-}
    others=${others# }
    if [[ -z $others || -n ${WITHOUT_EXACTLY:-} || " $* " =~ \ (${others// /|})\  ]]; then continue; fi
    for other in $others; do remove_one_fix "$other" || true; done
  done
  patches=("${patches[@]}")
}

remove_one_fix() { # NUMBER
  local i
  for i in "${!patches[@]}"; do
    if ((i < fixes_end)) && [[ ${patches[i]##*/} == "$1"-* ]]; then
      unset 'patches[i]'
      omitted_fixes+=("$1")
      return
    fi
  done
  return 1
}

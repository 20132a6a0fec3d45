# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Selects which fixes for mainline bugs (fixes/series) are applied to a source before the series.
#
# The fixes have these fields in the record SERIES:
#   fixes        the list of fixes. fixes_load selects all for the source's version, and prepend_fixes_to_series keeps those that
#                apply together with the series
#   fixes_end    the number of fixes that prepend_fixes_to_series has put before the patches. They count towards the first part
#   omitted      the numbers of the fixes that fixes_remove has removed, separated by spaces
#   left_out     with FIXES=usable: a list with "NUMBER<TAB>REASON" for each fix that the kernel lacks
#   broken_file  the file to which broken_fixes.sh appends such lines

# shellcheck source=/dev/null
. "${BASH_SOURCE[0]%/*}/usable_fixes.sh"

# read_fix_list OPTIONS: fills this record from fixes/series. The field names lists the file names, and NUMBER.OPTION has an option.
# The comment after a fix is the option `comment`. NUMBER.omits has the fixes that name NUMBER in omitted_with=.
read_fix_list() {
  local -n options=$1
  local list=$here/fixes/series line name number words word
  options=([names]='')
  while IFS= read -r line || [[ -n $line ]]; do
    read -r name words <<<"${line%%#*}"
    if [[ -z $name ]]; then continue; fi
    number=${name%%-*}
    [[ -z ${options[$number.set]:-} ]] || die 2 "$list: two fixes have the number $number: renumber one of them"
    options[names]+=$name$'\n'
    options["$number.set"]=lab
    if [[ $line == *'# '* ]]; then options["$number.comment"]=${line#*# }; fi
    for word in $words; do
      [[ $word =~ ^(set=(core|full|lab)|upstream=(first|ready|hold|posted|merged)|(bug|group|needs|after|since|uses|omitted_with)=.+)$ ]] ||
        die 2 "$list: $name: invalid option $word: the first lines of that file list the options"
      options["$number.${word%%=*}"]=${word#*=}
      if [[ $word == omitted_with=* ]]; then options["${word#*=}.omits"]+=" $number"; fi
    done
  done <"$list"
}

# list_fixes SOURCE SET: prints the paths of the fixes for the source's version. The sets core and full are the fixes of a DKMS
# package, for the lab's kernels and for the package itself. Any other SET selects all fixes.
list_fixes() {
  local -n source=$1
  local list=$here/fixes/series names name since Variant
  local -A FixOptions=()
  if [[ ! -f $list ]]; then return; fi
  read_fix_list FixOptions
  split_lines names "${FixOptions[names]}"
  for name in "${names[@]}"; do
    find_patch_variant Variant "$1" "$here/fixes/$name" || die 2 "$list: no such patch: $name"
    since=${FixOptions[${name%%-*}.since]:-}
    if [[ -n $since ]] && (($(version_number "${source[base]}") < $(version_number "$since"))); then continue; fi
    case $2/${FixOptions[${name%%-*}.set]} in core/full | core/lab | full/lab) continue ;; esac
    if [[ -n $Variant ]]; then printf '%s\n' "$Variant"; fi
  done
}

fixes_load() { # SERIES SOURCE
  local -n series=$1
  local fix_set=${series[fix_set]:-all} patches patch
  series+=([fixes]='' [fixes_end]=0 [omitted]='' [left_out]='')
  [[ $fix_set =~ ^(all|usable|full|core|none)$ ]] || die 2 "FIXES=$fix_set: invalid value: use all, full, core or none"
  if [[ (${series[file]} == none && $fix_set != usable) || $fix_set == none ]]; then return; fi
  # If the user's series file itself lists a patch from fixes/, no further fixes are added.
  split_lines patches "${series[patches]}"
  for patch in "${patches[@]}"; do
    if [[ ${patch%/*} -ef $here/fixes || ${patch%/*/*} -ef $here/fixes ]]; then return; fi
  done
  series[fixes]=$(list_fixes "$2" "$fix_set") || exit
}

wants_usable_fixes() { # SERIES
  local -n series=$1
  [[ ${series[fix_set]:-} == usable ]]
}

fix_number() { # PATH
  local name=${1##*/}
  printf '%s' "${name%%-*}"
}

prepend_fixes_to_series() { # SERIES SOURCE [FLAVOUR]
  local -n series=$1 source=$2
  local i fixes patches
  # The lab's own series was tested with all fixes on the recorded package version, so that combination needs no check.
  if [[ -n ${series[fixes]} ]] &&
    { [[ ${source[version]} != "${source[recorded]}" || ! ${series[file]} -ef $here/patches/series ]] || wants_usable_fixes "$1"; }; then
    drop_unusable_fixes "$1" "$2" "${3:-}"
  fi
  split_lines fixes "${series[fixes]}"
  split_lines patches "${series[patches]}"
  series[patches]=$(join_lines "${fixes[@]}" "${patches[@]}")
  series[fixes_end]=${#fixes[@]} series[length]=$((series[length] + ${#fixes[@]}))
  for ((i = 1; i <= series[part_count]; i++)); do series["$i.end"]=$((${series[$i.end]} + ${#fixes[@]})); done
}

# report_applied_fixes: reports how many of the lab's fixes are applied before a user's series. Those fixes, and not the series, may
# be the reason why a case passes.
report_applied_fixes() { # SERIES
  local -n series=$1
  if ((series[fixes_end] == 0)) || [[ ${series[file]} -ef $here/patches/series || ${series[last_part]} == none ]] || wants_usable_fixes "$1"; then return; fi
  notice "patches from kernel-config/fixes that are applied before your series: ${series[fixes_end]}; set FIXES=none to leave them out"
}

# list_fixes_if_unpatched: for a kernel without any patch, prints the numbers of the fixes for its version.
list_fixes_if_unpatched() { # SERIES SOURCE
  local -n series=$1
  if [[ -z ${series[patches]} ]]; then list_fixes "$2" all | sed 's,.*/,,; s/-.*//'; fi
}

# list_present_fixes: prints the numbers of the patches in fixes/ that the source already contains. Runs do not allow for their bugs.
# The lab's patches are reverted from the last to the first, because each may have changed the lines of an earlier one.
list_present_fixes() { # SOURCE SCRATCH_DIR
  local -n source=$1
  local stage=$2/present-fixes membership=() fixes entry patch i Variant
  if [[ ${source[version]} == "${source[recorded]}" ]]; then return; fi
  mapfile -t fixes < <(list_fixes "$1" all)
  if ((${#fixes[@]} == 0)); then return; fi
  while read -r entry _; do
    if find_patch_variant Variant "$1" "$here/patches/$entry" && [[ -n $Variant ]]; then membership=("$Variant" "${membership[@]}"); fi
  done < <(grep '^[^#]' "$here/patches/series")
  copy_files_to_staging_dir "${source[pristine]}" "$stage" "${fixes[@]}" "${membership[@]}"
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
}

revert_patch() { patch -R -p1 -F2 -f -s --no-backup-if-mismatch -d "$2" -i "$1" </dev/null >/dev/null; } # PATCH DIR

patch_applies() { patch --dry-run -p1 -F0 -f -s -d "$2" -i "$1" "${@:3}" </dev/null >/dev/null 2>&1; } # PATCH DIR [OPTION]

apply_if_clean() { patch_applies "$1" "$2" && patch -p1 -F0 -f -s --no-backup-if-mismatch -d "$2" -i "$1" </dev/null >/dev/null; } # PATCH DIR

# fixes_remove SERIES SOURCE NUMBER...: removes these fixes from the patches. A number also stands for the fixes that name it in
# omitted_with=, unless the caller chooses among those itself or WITHOUT_EXACTLY is set.
fixes_remove() {
  local -n series=$1 source=$2
  local number others other Patches
  local -A FixOptions=()
  shift 2
  split_lines Patches "${series[patches]}"
  if (($# && series[fixes_end])); then read_fix_list FixOptions; fi
  for number; do
    # Fix 0009 has been withdrawn, but bug.toml files of earlier releases name it.
    if [[ $number == 0009 ]]; then continue; fi
    remove_one_fix Patches "${series[fixes_end]}" "$number" ||
      die 2 "WITHOUT=$number: no such fix is applied to Linux ${source[version]}: see $here/fixes/series"
    series[omitted]+=" $number"
    others=${FixOptions[$number.omits]:-}
    others=${others# }
    if [[ -z $others || -n ${WITHOUT_EXACTLY:-} || " $* " =~ \ (${others// /|})\  ]]; then continue; fi
    for other in $others; do
      if remove_one_fix Patches "${series[fixes_end]}" "$other"; then series[omitted]+=" $other"; fi
    done
  done
  series[patches]=$(join_lines "${Patches[@]}")
}

# remove_one_fix ARRAY FIXES_END NUMBER: the other patches keep their indices, so that FIXES_END stays valid.
remove_one_fix() {
  local -n paths=$1
  local i
  for i in "${!paths[@]}"; do
    if ((i < $2)) && [[ ${paths[i]##*/} == "$3"-* ]]; then
      unset 'paths[i]'
      return
    fi
  done
  return 1
}

# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Selects the fixes for the DKMS package. Call load_fix_states (record.sh) first.

# print_reason_to_leave_out FIX STAGE: applies the fix to STAGE, or else prints why the package must not have it. $left_out lists
# the earlier fixes that are left out.
print_reason_to_leave_out() {
  local number outside needs=${fix_needs[${1##*/}]:-}
  number=$(fix_number "$1")
  outside=$(touched_paths "$1" | grep -vE '^(fs/ocfs2/|Documentation/|MAINTAINERS$)' | sed -n 1p) || true
  if [[ -n $outside ]]; then
    echo "it changes $outside, and the package has only fs/ocfs2"
  elif [[ ${fix_states[$number]} == new ]]; then
    echo 'it is new and has not passed make check-fixes'
  elif [[ ${fix_states[$number]} == changed ]]; then
    echo 'it has changed and has not passed make check-fixes'
  elif [[ -n $needs && $left_out =~ \ (${needs//,/|})\  ]]; then
    echo "it needs fix ${BASH_REMATCH[1]}, which is left out"
  elif ! apply_if_clean "$1" "$2"; then
    echo 'it does not apply without the earlier fixes that are left out'
  fi
}

# remove_fixes_unfit_for_package STAGE REPORT: removes from patches[] the fixes that have not passed, and those that depend on
# them. Appends a line for each to the file REPORT. Fails if an earlier package may have had one of them, because an upgrade would
# then take a fix away from servers.
remove_fixes_unfit_for_package() {
  local patch number reason left_out=' ' lost='' kept=() lines=()
  copy_files_to_staging_dir "$1" "${patches[@]}"
  for patch in "${patches[@]:0:fixes_end}"; do
    reason=$(print_reason_to_leave_out "$patch" "$1")
    if [[ -z $reason ]]; then
      kept+=("$patch")
      continue
    fi
    number=$(fix_number "$patch")
    left_out+="$number "
    lines+=("Linux $source_base: fix $number: $reason")
    if [[ ${fix_states[$number]} != new && $(touched_paths "$patch") == *fs/ocfs2/* ]]; then lost+=" $number"; fi
  done
  if [[ $left_out == ' ' ]]; then return; fi
  [[ -z $lost || ${ALLOW_LOST_FIXES:-} == 1 ]] ||
    die 3 "the DKMS package for Linux $source_base would lose the fixes$lost, which earlier packages may have had: run make check-fixes, or set ALLOW_LOST_FIXES=1 for a test build"
  for reason in "${lines[@]}"; do
    notice "left out of the DKMS package: $reason"
    echo "$reason" >>"$2"
  done
  for patch in "${patches[@]:fixes_end}"; do
    apply_if_clean "$patch" "$1" ||
      die 3 "${patch##*/} does not apply to Linux $source_base without the fixes${left_out% }: run make check-fixes until they pass"
  done
  patches=("${kept[@]}" "${patches[@]:fixes_end}")
  fixes_end=${#kept[@]}
}

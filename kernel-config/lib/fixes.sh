# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# The fixes for mainline (fixes/series): which of them a source gets before the series.
#
# fixes_load sets fixes[] to all that are meant for the source's version. fixes_put_first keeps those that fit the source and the series,
# puts them in front of patches[], where they count towards the first part, and sets fixes_end to their number.

fixes_load() {
  local list=$here/fixes/series name words word found
  fixes=() fixes_end=0
  declare -gA fix_needs=() fix_uses=()
  [[ ${FIXES:-all} =~ ^(all|none)$ ]] || die 2 "FIXES=$FIXES: all or none, please"
  if [[ $series_file == none || ${FIXES:-} == none || ! -f $list ]]; then return; fi
  # A series that lists fixes has chosen them itself.
  for name in "${patches[@]}"; do
    if [[ ${name%/*} -ef $here/fixes || ${name%/*/*} -ef $here/fixes ]]; then return; fi
  done
  while read -r name words; do
    patch_for "$here/fixes/$name" || die 2 "$list: no such patch: $name"
    for word in $words; do
      case $word in
        since=*) if (($(version_number "$source_base") < $(version_number "${word#*=}"))); then found=; fi ;;
        needs=*) fix_needs[$name]=${word#*=} ;;
        uses=*) fix_uses[$name]=${word#*=} ;;
        *) die 2 "$list: $name: $word is none of since=, needs=, uses=" ;;
      esac
    done
    if [[ -n $found ]]; then fixes+=("$found"); fi
  done < <(awk '{ sub(/#.*/, "") } NF' "$list")
}

fix_number() { # PATH
  local name=${1##*/}
  printf '%s' "${name%%-*}"
}

fixes_put_first() {
  local i
  # Our own series was tried with all of them on the recorded version.
  if ((${#fixes[@]})) && [[ $source_version != "$recorded_version" || ! $series_file -ef $here/patches/series ]]; then fixes_choose; fi
  fixes_end=${#fixes[@]}
  patches=("${fixes[@]}" "${patches[@]}")
  for i in "${!part_ends[@]}"; do part_ends[i]=$((part_ends[i] + fixes_end)); done
}

# fixes_announce: a user who tests a series must know that the lab's own fixes may be the reason for a pass.
fixes_announce() {
  if ((fixes_end == 0)) || [[ $series_file -ef $here/patches/series || $mode == files || ${SERIES_END:-} == none ]]; then return; fi
  notice "fixes of kernel-config/fixes applied before your series: $fixes_end; set FIXES=none to leave them out"
}

# fixes_choose: takes out of fixes[] what this build has to do without, and says why.
fixes_choose() {
  local record fix kept=() why
  need_cache
  record=$cache/fixes/$({ printf '%s\n' "$source_id"; cat "${BASH_SOURCE[0]}" "$here/fixes/series" "${fixes[@]}" "${patches[@]}"; } | hash_of)
  if [[ ! -f $record ]]; then
    source_for_trial
    mkdir -p "${record%/*}"
    why=$(fixes_unfit)
    printf '%s\n' "$why" >"$record.$$"
    mv "$record.$$" "$record"
  fi
  for fix in "${fixes[@]}"; do
    if ! grep -q "^$(fix_number "$fix")"$'\t' "$record"; then kept+=("$fix"); fi
  done
  fixes=("${kept[@]}")
  while IFS= read -r why; do
    notice "left out: fixes $why"
  done < <(awk -F'\t' 'NF { of[$2] = of[$2] " " $1 } END { for (why in of) print substr(of[why], 2) ": " why }' "$record" | sort)
}

# fixes_unfit: "NUMBER<TAB>REASON" of each fix that is left out. The series goes first: where a patch of it fails, the fixes to the files
# of that patch give way. Run it in a subshell.
fixes_unfit() {
  local stage reserved='' before patch unfit first_unfit
  stage=$(mktemp -d "$cache/try.XXXXXX")
  # shellcheck disable=SC2064  # now: this function has returned by then, and its variable is gone
  trap "rm -rf '$stage'" EXIT
  while :; do
    stage_fill "$stage" "${fixes[@]}" "${patches[@]}"
    unfit=$(fixes_apply_fitting "$stage" "$reserved")
    : "${first_unfit=$unfit}"
    before=$reserved
    for patch in "${patches[@]}"; do
      if patch_if_it_fits "$patch" "$stage"; then continue; fi
      reserved=$({ touched_paths "$patch"; printf '%s' "$reserved"; } | sort -u)
      if [[ $reserved != "$before" ]]; then continue 2; fi
      # No fix is to blame. With all of them the build names the patch that is.
      unfit=$first_unfit
      break
    done
    printf '%s' "$unfit"
    return
  done
}

# fixes_apply_fitting: prints the others as fixes_unfit does.
fixes_apply_fitting() { # STAGE RESERVED_PATHS
  local fix why word needs missing=' '
  for fix in "${fixes[@]}"; do
    why='' word=${fix_uses[${fix##*/}]:-} needs=${fix_needs[${fix##*/}]:-}
    if patch_fits "$fix" "$1" -R; then
      printf '%s\tin this source already\n' "$(fix_number "$fix")"
      continue
    elif [[ -n $2 ]] && grep -qxF "$2" <<<"$(touched_paths "$fix")"; then
      why='the series does not apply on top'
    elif [[ -n $needs && $missing =~ \ (${needs//,/|})\  ]]; then
      why='wrong without another that is left out'
    elif [[ -n $word ]] && grep -qw "$word" "$fix" && ! grep -rqw --include='*.[ch]' "$word" "$pristine/fs/ocfs2"; then
      why="this source has no $word"
    elif ! patch_if_it_fits "$fix" "$1"; then
      why='no fit with this source'
    fi
    if [[ -z $why ]]; then continue; fi
    missing+="$(fix_number "$fix") "
    printf '%s\t%s\n' "$(fix_number "$fix")" "$why"
  done
}

# fixes_missing: for a kernel without patches, the numbers of the fixes that apply to its source, which therefore still has their bugs.
fixes_missing() (
  if ((${#patches[@]})); then return; fi
  series_file=$here/patches/series FIXES=all fixes_load
  stage_fill "$work/missing-fixes" "${fixes[@]}"
  unfit=$'\n'$(fixes_apply_fitting "$work/missing-fixes" '')
  rm -rf "$work/missing-fixes"
  for fix in "${fixes[@]}"; do
    if [[ $unfit != *$'\n'$(fix_number "$fix")$'\t'* ]]; then printf '%s\n' "$(fix_number "$fix")"; fi
  done
)

patch_fits() { patch --dry-run -p1 -F0 -f -s -d "$2" -i "$1" "${@:3}" </dev/null >/dev/null 2>&1; } # PATCH DIR [OPTION]

patch_if_it_fits() { patch_fits "$1" "$2" && patch -p1 -F0 -f -s --no-backup-if-mismatch -d "$2" -i "$1" </dev/null >/dev/null; } # PATCH DIR

# fixes_take_out: takes these fixes out of patches[].
fixes_take_out() { # NUMBER...
  local number i
  for number; do
    for i in "${!patches[@]}"; do
      if ((i < fixes_end)) && [[ $(fix_number "${patches[i]}") == "$number" ]]; then
        unset 'patches[i]'
        continue 2
      fi
    done
    die 2 "WITHOUT=$number: this kernel of Linux $source_version gets no such fix: see $here/fixes/series"
  done
  patches=("${patches[@]}")
}

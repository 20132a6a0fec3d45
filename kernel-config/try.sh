#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Builds the kernels for `o2lab try`: applies a series from mail.sh to a base kernel, and builds the base with and without it.
set -euo pipefail
shopt -s nullglob inherit_errexit

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=lib/common.sh
. "$here/lib/common.sh"
# shellcheck source=lib/series.sh
. "$here/lib/series.sh"
trap 'report_unchecked_failure $?' EXIT
export LC_ALL=C O2LAB_ON_DEMAND=yes

usage() {
  cat <<'TEXT'
usage: [WHOLE=yes] try.sh apply BASE DIR SERIES_DIR
       [WHOLE=yes] [FLAVOUR=NAME] try.sh build BASE DIR COUNT|modules
       [WHOLE=yes] [LEAVE_OUT=NUMBERS] try.sh build_with_fixes BASE DIR COUNT

BASE is FLAVOUR or FLAVOUR@NAME as for variant.sh, or an unpatched source: debian, debian-VERSION, a version of Debian's kernel, a tree
or a tarball.
apply  writes DIR/applied.json. If the series applies, it also writes exact/ (each patch refreshed for this base), new/ (the changed
       files) and changes.diff (all changes, without context)
build  builds the base with the first COUNT patches, and prints the name of its link in build/kernel. With `modules`, it applies
       none of them, but compiles each module that they change; the flavour patched would otherwise take Debian's binary
build_with_fixes is build for an unpatched BASE, with the lab's fixes that fit the COUNT patches; see build.sh for LEAVE_OUT
BASE_FLAVOUR if set, BASE[@NAME] only names the link of a kernel that has this flavour, KERNEL_SRC, SERIES and FIXES
WHOLE  lets the patches change any file: vmlinux is rebuilt too, and the flavour lab replaces patched
FLAVOUR replaces the flavour of BASE, and keeps its source and patches
TEXT
}

not_compiled='(Documentation|tools|samples|LICENSES)/|(MAINTAINERS|CREDITS|[.]mailmap)$'

# select_base_kernel BASE: sets the environment variables for build.sh. Sets base_link to BASE if BASE is the name of a kernel in
# build/kernel.
select_base_kernel() {
  local built=${here%/*}/build/kernel/${1%%@*}/build.json request=${here%/*}/build/requests/${1%%@*} version
  base_link=
  unset SERIES_END WITHOUT
  PATCHES=
  if [[ ${BASE_FLAVOUR:-${1%%@*}}${1#"${1%%@*}"} =~ ^(stock|lab|debug|kasan|gcov|custom|custom-[0-9a-f]+)(@([A-Za-z0-9._-]+))?$ ]]; then
    KERNEL=${BASH_REMATCH[1]} base_link=$1
    local variant=${BASH_REMATCH[3]}
    if [[ -f $here/planted/${variant/-//}.patch ]]; then variant=${variant/-//}; fi
    if [[ $variant && -f $here/planted/$variant.patch ]]; then PATCHES=$here/planted/$variant.patch$'\n'; else export SERIES_END=$variant; fi
    if [[ -n ${BASE_FLAVOUR:-} ]]; then
      :
    elif [[ -f $request && -z ${KERNEL_SRC:-} ]]; then
      KERNEL_SRC=$(sed -n 's/^KERNEL_SRC=//p' "$request")
      SERIES=${SERIES:-$(sed -n 's/^SERIES=//p' "$request")}
      FIXES=${FIXES:-$(sed -n 's/^FIXES=//p' "$request")}
    elif [[ -f $built && -z ${KERNEL_SRC:-} ]]; then
      KERNEL_SRC=$(jq -r '.source | if .kind != "debian" then .path elif .version == (.recorded // .version) then .base else .base + "@" + .version end' "$built")
      local series
      series=$(jq -r .series "$built")
      # Reuse the series of the existing build, unless it is the lab's default series. That path may belong to another checkout
      # that made the same build.
      if [[ -z ${SERIES:-} && $series != */kernel-config/patches/series ]]; then SERIES=$series; fi
    fi
    # See variant.sh.
    if [[ $variant == none && ! -f $built ]]; then SERIES=none; fi
  elif version=$(version_of_debian_kernel_name "$1"); then
    # The link of this name has Debian's binary modules, but the base must be compiled like the patched kernel.
    KERNEL=stock KERNEL_SRC=$version SERIES=none
    [[ $version =~ ^[0-9]+\.[0-9]+$ ]] || KERNEL=$1
  elif [[ -f $1/.config && -L $1/source ]]; then
    KERNEL=lab KERNEL_SRC=$(realpath "$1/source") SERIES=none
  elif [[ -e $1 ]]; then
    KERNEL=lab KERNEL_SRC=$(realpath "$1") SERIES=none
  elif [[ $1 =~ ^v?[0-9]+\.[0-9]+(@latest)?$ ]]; then
    KERNEL=stock KERNEL_SRC=$1 SERIES=none
  else
    die 2 "--kernel $1: no such kernel: use a kernel name (debian, patched, debug@none, ...), a version (7.3), or the path of a tree or tarball"
  fi
  # Only a flavour takes its patches from the variables.
  if [[ -z $base_link && ${FIXES:-} == usable ]]; then FIXES=; fi
  if [[ ${WHOLE:-} == yes ]]; then
    base_link=
    if [[ $KERNEL == stock ]]; then KERNEL=lab; fi
  fi
  if [[ -n ${FLAVOUR:-} ]]; then
    base_link='' KERNEL=$FLAVOUR
    unset KERNEL_CONFIG
  fi
  export KERNEL KERNEL_SRC SERIES FIXES PATCHES
}

# Prints the patch without its changes to files that are not compiled, such as documentation.
strip_uncompiled_changes() { # PATCH
  awk -v unwanted="^[ab]/($not_compiled)" '
    # Only three lines are kept in memory, because a patch may be large.
    function print_first() {
      if (first ~ /^diff --git /) { split(first, word, /[ \t]/); path = word[4]; header = 1 }
      if (first ~ /^--- / && second ~ /^\+\+\+ / && third ~ /^@@ /) {
        split(first, word, /[ \t]/)
        if (word[2] == "/dev/null") split(second, word, /[ \t]/)
        if (!header) path = word[2]
        header = 0
      }
      if (path !~ unwanted) print first
    }
    function push(text) { first = second; second = third; third = text; if (++pushed > 2) print_first() }
    { push($0) }
    END { push(""); push("") }' "$1"
}

diff_files() { # OLD_DIR NEW_DIR OPTION PATH...
  local path old new
  for path in "${@:4}"; do
    old=("a/$path" "$1/$path") new=("b/$path" "$2/$path")
    if [[ ! -f ${old[1]} ]]; then old=(/dev/null /dev/null); fi
    if [[ ! -f ${new[1]} ]]; then new=(/dev/null /dev/null); fi
    diff -ap "$3" --label "${old[0]}" --label "${new[0]}" "${old[1]}" "${new[1]}" || (($? == 1))
  done
}

# apply_patch_to_scratch_copy PATCH FROM OPTION...: copies the files that the patch touches from the directory FROM to $dir/next,
# and applies the patch there. Sets patch_paths[] to those files. Copying the files of the whole series for each patch would take
# quadratic time.
apply_patch_to_scratch_copy() {
  local path present=()
  mapfile -t patch_paths < <(touched_paths "$1")
  for path in "${patch_paths[@]}"; do
    if [[ -f $2/$path ]]; then present+=("$path"); fi
  done
  rm -rf "$dir/next"
  mkdir "$dir/next"
  if ((${#present[@]})); then env -C "$2" cp --parents -t "$dir/next" -- "${present[@]}" || exit 3; fi
  if run_with_log "$dir/patch.log" patch -p1 -f -u --no-backup-if-mismatch -r - -d "$dir/next" -i "$1" "${@:3}" </dev/null; then return; fi
  shows_host_error || return 1
  die 3 "cannot apply ${1##*/}: $(tool_error)"
}

# Replaces the patched files in DIR with their versions in $dir/next, where apply_patch_to_scratch_copy has left them.
copy_patched_files_back() { # DIR
  env -C "$1" rm -f -- "${patch_paths[@]}"
  cp -rf "$dir/next/." "$1"
}

is_series_already_applied() {
  local i
  cp -r "$dir/old" "$dir/back"
  for ((i = ${#given[@]} - 1; i >= 0; i--)); do
    if [[ ! -s ${given[i]} ]]; then continue; fi
    apply_patch_to_scratch_copy "${given[i]}" "$dir/back" -R -l -F0 || return 1
    copy_patched_files_back "$dir/back"
  done
}

# first_mismatched_blob PATCH: prints the first file whose git blob differs from the one that the patch was made for, and the expected blob
# ID.
first_mismatched_blob() {
  local path blob
  while read -r path blob; do
    if [[ -f $dir/new/$path && $(git hash-object --no-filters --stdin <"$dir/new/$path") != "$blob"* ]]; then
      printf '%s (%s)' "${path##*/}" "$blob"
      return
    fi
  done < <(awk '/^diff --git / { path = substr($3, 3) } /^index [0-9a-f]+\.\./ { sub(/\..*/, "", $2); print path, substr($2, 1, 12) }' "$1")
}

# Writes the outcome of applying the series to $dir/applied.json, and exits with 0.
exit_with_outcome() { # OUTCOME [PATCH_NUMBER REASON]
  jq -s --arg outcome "$1" --argjson patch "${2:-0}" --arg reason "${3:-}" --arg made_for "$made_for" --arg outside "$outside" \
    --arg paths "$(printf '%s\n' "${paths[@]}")" --arg left_out "$left_out" '
    def lines: split("\n") | map(select(. != ""));
    {$outcome, $patch, $reason, $made_for, paths: ($paths | lines), outside: ($outside | lines), left_out: ($left_out | lines),
     offset: (map(.offset) | max // 0), fuzz: (map(.fuzz) | max // 0), loose_blanks: any(.loose_blanks)}' "$dir/fits.json" >"$dir/applied.json"
  rm -rf "$dir"/{next,back,given,fits.json,patch.log}
  exit 0
}

# apply_numbered_patch NUMBER: applies one patch with the strictest options that work.
apply_numbered_patch() {
  local patch=${given[$1 - 1]} options reason=
  : "${made_for:=$(first_mismatched_blob "$patch")}"
  for options in -F0 '-F0 -l' -R -F2 '-F2 -l'; do
    # Check whether the patch is already applied before allowing fuzz. With fuzz, a patch that only adds lines would apply twice.
    if [[ $options == -R ]]; then
      if apply_patch_to_scratch_copy "$patch" "$dir/new" -R -l -F0; then reason='it is in this source already' && break; fi
      continue
    fi
    # shellcheck disable=SC2086
    apply_patch_to_scratch_copy "$patch" "$dir/new" $options || continue
    awk -v loose="$([[ $options == *-l ]] && echo true || echo false)" '
      match($0, /offset -?[0-9]+/) { n = substr($0, RSTART + 7, RLENGTH - 7) + 0; if (n < 0) n = -n; if (n > offset) offset = n }
      match($0, /fuzz [0-9]/) { n = substr($0, RSTART + 5, 1) + 0; if (n > fuzz) fuzz = n }
      END { printf "{\"offset\": %d, \"fuzz\": %d, \"loose_blanks\": %s}\n", offset, fuzz, loose }' "$dir/patch.log" >>"$dir/fits.json"
    diff_files "$dir/new" "$dir/next" -u "${patch_paths[@]}" >"$dir/exact/${patch##*/}"
    copy_patched_files_back "$dir/new"
    return
  done
  : "${reason:=$(summarise_patch_log "$patch" "$dir/patch.log")}"
  if is_series_already_applied; then exit_with_outcome in_already; fi
  exit_with_outcome fails "$1" "$reason"
}

apply() { # SERIES_DIR
  local name whole=() number
  given=() paths=() made_for=
  rm -rf "$dir"/{old,new,exact,given}
  mkdir -p "$dir/exact" "$dir/given"
  : >"$dir/fits.json"
  while IFS= read -r name; do
    whole+=("$1/$name")
    given+=("$dir/given/$(printf '%04d' "${#whole[@]}")-${name#[0-9][0-9][0-9][0-9]-}")
    strip_uncompiled_changes "$1/$name" >"${given[-1]}"
  done <"$1/series"
  mapfile -t paths < <(touched_paths "${given[@]}")
  left_out=$(touched_paths "${whole[@]}" | grep -E "^($not_compiled)") || true
  outside=$(printf '%s\n' "${paths[@]}" | grep -vE "^($module_dirs)/") || true
  if ((!${#paths[@]})); then exit_with_outcome no_change; fi
  if [[ -n $outside && ${WHOLE:-} != yes ]]; then exit_with_outcome needs_whole; fi
  "$here/build.sh" --files "$dir/old" "${paths[@]}"
  cp -r "$dir/old" "$dir/new"
  for ((number = 1; number <= ${#given[@]}; number++)); do
    if [[ -s ${given[number - 1]} ]]; then apply_numbered_patch "$number"; else : >"$dir/exact/${given[number - 1]##*/}"; fi
  done
  diff_files "$dir/old" "$dir/new" -U0 "${paths[@]}" >"$dir/changes.diff"
  if [[ -s $dir/changes.diff ]]; then exit_with_outcome applies; else exit_with_outcome no_change; fi
}

# Prints a patch that adds an unused file to each directory of modules that the series changes.
print_patch_without_effect() {
  local directory
  for directory in ${module_dirs//|/ }; do
    if grep -q "^+++ b/$directory/" "$dir/changes.diff"; then
      printf '%s\n' '--- /dev/null' "+++ b/$directory/o2lab-unused" '@@ -0,0 +1 @@' '+unused'
    fi
  done
}

build() { # COUNT|modules
  local exact=("$dir"/exact/*) patch mode=--modules link
  if [[ $1 == modules ]]; then
    exact=("$dir/without-effect.patch")
    print_patch_without_effect >"${exact[0]}"
  else
    exact=("${exact[@]:0:$1}")
  fi
  for patch in "${exact[@]}"; do
    if [[ -s $patch ]]; then PATCHES+=$patch$'\n'; fi
  done
  if [[ ${WHOLE:-} == yes ]]; then mode=--whole; fi
  link=try-$({ printf '%s\n' "$base${FLAVOUR:+ as $FLAVOUR}" "$mode" "${KERNEL_SRC:-}" "${SERIES:-}"; cat /dev/null "${exact[@]}"; } | short_sha256)
  if [[ $1 == 0 && -n $base_link ]]; then link=$base_link; fi
  if [[ $link == "$KERNEL" ]]; then "$here/build.sh"; else KERNEL_LINK=$link "$here/build.sh" "$mode"; fi
  printf 'kernel: the requested kernel is ready: %s\n' "$link"
}

# The patches are the series of this build, because a series has priority over the fixes that conflict with it.
build_with_fixes() { # COUNT
  local exact=("$dir"/exact/*) patch link series=$dir/series-$1
  exact=("${exact[@]:0:$1}")
  for patch in "${exact[@]}"; do
    if [[ -s $patch ]]; then printf '%s\n' "${patch#"$dir/"}"; fi
  done >"$series"
  if [[ ! -s $series ]]; then series=none; fi
  if version_of_debian_kernel_name "$KERNEL" >/dev/null; then KERNEL_SRC=$KERNEL KERNEL=stock; fi
  link=try-fixes-$({ printf '%s\n' "$KERNEL" "${KERNEL_SRC:-}" "${LEAVE_OUT:-}"; cat /dev/null "${exact[@]}"; } | short_sha256)
  SERIES=$series SERIES_END='' FIXES=usable KERNEL_LINK=$link "$here/build.sh"
  printf 'kernel: the requested kernel is ready: %s\n' "$link"
}

if [[ ${1:-} == -h || ${1:-} == --help ]]; then
  usage
  exit 0
fi
[[ $# == 4 && $1 =~ ^(apply|build|build_with_fixes)$ ]] || die 2 "usage: try.sh apply|build|build_with_fixes BASE DIR ... (see --help)"
base=$(stored_kernel_name "$2")
mkdir -p "$3"
dir=$(realpath "$3")
select_base_kernel "$base"
"$1" "$4"

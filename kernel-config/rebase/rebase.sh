#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Implements `make rebase`: moves the fixes, the series, the planted defects and the patches of bug folders to a newer kernel.
set -euo pipefail
shopt -s nullglob inherit_errexit

unset CDPATH SERIES SERIES_END FIXES KERNEL KERNEL_CONFIG
here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
root=${here%/*}
for library in lib/{common,debian,source,series,fixes} rebase/{merge,export}; do
  # shellcheck source=/dev/null
  . "$here/$library.sh"
done
trap 'report_unchecked_failure $?' EXIT

usage() {
  cat <<'TEXT'
usage: KERNEL_SRC=TARGET rebase.sh [--no-compile]

TARGET is an update such as 6.12@latest, a new version that you have added to kernel-config/versions, or the tree or tarball of a
new version. A patch that does not apply there is merged from the nearest older recorded kernel. No file changes while a conflict
remains. Resolve it in build/rebase and run the same command again; git remembers the resolution.

Exit codes: 0 moved, 1 conflicts remain, 2 bad usage or input, 3 a problem of the host, 4 the result does not compile.
TEXT
}

case $#:${1:-} in
  0: | 1:--no-compile) ;;
  1:-h | 1:--help) usage && exit 0 ;;
  *) die 2 "unknown argument $* (see --help)" ;;
esac
target=${KERNEL_SRC:-}
[[ -n $target ]] || die 2 'name the new kernel: make rebase KERNEL_SRC=6.12@latest (see kernel-config/rebase/rebase.sh --help)'
locate_cache
set_stage_label rebase
declare -A Source=([name]=$target)
work=$root/build/rebase

# Prints the path under which a patch is listed, which is that of its newest text.
listed_path() { sed -E 's,/[0-9]+\.[0-9.]+/([^/]*)$,/\1,'; }

# load_texts ARRAY SOURCE: maps the listed path of each patch to its text for the source. Sets stack[] to the listed paths of the
# fixes and the series, and on_top[] to those of the other patches.
# shellcheck disable=SC2004  # texts is an associative array
load_texts() {
  local -n texts=$1
  local i path patches Variant
  local -A Series=()
  series_load Series "$2"
  mapfile -t patches < <(join_lines "${Series[fixes]}" "${Series[patches]}" | grep .)
  mapfile -t stack < <(printf '%s\n' "${patches[@]}" | listed_path)
  for i in "${!stack[@]}"; do texts[${stack[i]}]=${patches[i]}; done
  on_top=()
  # The former bugs in the folders of planted/ stay on unpatched Linux 6.12.
  while IFS= read -r path; do
    if [[ $path == "$here"/planted/*/* ]]; then continue; fi
    find_patch_variant Variant "$2" "$path"
    if [[ -n $Variant ]]; then texts[$path]=$Variant on_top+=("$path"); fi
  done < <(find "$here/planted" "$root/cases/bugs" -name '*.patch' 2>/dev/null | listed_path | sort -u)
}

# Prints the recorded version to merge from: that of the target if the target is an update of it, or else the next older one.
choose_origin() {
  local version
  for version in $(debian_versions | sort -rV); do
    if [[ $version == "${Source[base]}" ]]; then
      [[ ${Source[kind]} == debian ]] || die 2 "$target is Linux $version, whose patches follow Debian's package: use KERNEL_SRC=$version@latest"
      if [[ -z ${Source[update]} ]]; then continue; fi
      dpkg --compare-versions "${Source[version]}" gt "$(own_recorded_version "$version")" ||
        die 2 "Linux ${Source[version]} is not newer than the recorded version in $here/versions: there is nothing to move"
    fi
    if (($(version_number "$version") <= $(version_number "${Source[base]}"))); then
      echo "$version"
      return
    fi
  done
  die 2 "$target is not newer than any version in $here/versions: patches are moved only to newer kernels"
}

require_tool git git
require_cache_dir
mkdir -p "$work"
exec 9>"$work.lock"
flock -n 9 || die 3 "$work: another rebase is running: wait until it has ended"
declare -A old_text=() new_text=()

source_identify Source
source_choose_version Source
origin=$(choose_origin)
load_texts new_text Source
prepare_source_for_patch_check Source "$here/patches/series"
new_source=${Source[pristine]} new_base=${Source[base]} new_version=${Source[version]} new_stack=("${stack[@]}") new_on_top=("${on_top[@]}")
versions_line=
if [[ ${Source[update]} ]]; then versions_line="$new_base ${Source[suite]} $new_version $(date -u +%Y%m%dT%H%M%SZ)"; fi

Source=([name]=$origin)
source_identify Source
source_choose_version Source
# An earlier run may have kept the old texts in a directory such as 7.3.8/, which Debian's package would not get.
declare -A Release=([kind]=tarball [base]=${Source[base]} [version]=${Source[version]})
load_texts old_text Release
prepare_source_for_patch_check Source "$here/patches/series"
old_version=${Source[version]} old_directory=$origin
if [[ $origin == "$new_base" ]]; then old_directory=${old_version%%[-~]*}; fi

notice "moving the patches from Linux $old_version to $new_version"
start_repository "${Source[pristine]}" "$new_source"
commit_old_stack "${stack[@]}"
move_stack "${new_stack[@]}"
if ((${#conflicts[@]} == 0)); then move_patches_on_top "${new_on_top[@]}"; fi
notice "$unchanged_count apply as they are, ${#merged[@]} merged, ${#dropped[@]} already in Linux $new_version, ${#conflicts[@]} conflict"
if ((${#conflicts[@]})); then
  stop_at_first_conflict
  trap - EXIT
  exit 1
fi
export_patches
if [[ -n $versions_line ]]; then notice "record the new version in $here/versions: $versions_line"; fi
if [[ ${1:-} != --no-compile ]]; then KERNEL_SRC=$target KERNEL_LINK=rebased "$here/build.sh" 9>&-; fi

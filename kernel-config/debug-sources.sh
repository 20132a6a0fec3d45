#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# For `o2lab gdb`: copies the source of a kernel's cluster file systems to DIR, and prints the gdb commands that make gdb use it.
# The debug information names the files in the work copy, but all builds of a flavour share that copy, so it may have other patches
# by now. On failure, prints the reason in one line.
# Usage: debug-sources.sh KERNEL_DIR DIR
set -euo pipefail
unset CDPATH
export LC_ALL=C

here=$(cd "$(dirname "$0")" && pwd)
kernel=$1 out=$2
cache=${XDG_CACHE_HOME:-$HOME/.cache}/o2lab/kernel
directories=(fs/ocfs2 fs/dlm fs/gfs2)

give_up() {
  echo "$1"
  exit 1
}

copy_sources() { # TREE
  (cd "$1" && find "${directories[@]}" \( -name '*.[ch]' -o -name Makefile -o -name Kconfig \) ! -name '*.mod.c' \
    -exec cp --parents -t "$out.part" {} +)
}

has_same_modules() { # OBJECT_TREE
  local module
  while IFS= read -r module; do
    cmp -s "$kernel/modules/$module" "$1/$module" || return 1
  done < <(jq -r '.modules[].name | select(startswith("fs/"))' "$kernel/build.json")
}

# Fails unless this kernel was the last build in a work copy.
copy_from_work_copy() {
  local work
  for work in "$cache"/work/*/; do
    if has_same_modules "$work/src" || has_same_modules "$work/obj"; then
      copy_sources "$work/src"
      return
    fi
  done
  return 1
}

# build.json has only the checksums of the patches, so they are looked up in all places that builds take patches from.
copy_from_debian_and_patches() {
  local version pristine series sum name file patches=() places=("$here" "$here/../cases" "$cache/input")
  local -A files=()
  version=$(jq -r '.source | select(.kind == "debian").version' "$kernel/build.json")
  pristine=$cache/src/debian-${version//[^A-Za-z0-9.+-]/_}
  [[ -d $pristine ]] || pristine+=-ocfs2
  [[ -d $pristine ]] || give_up 'its source tree has been rebuilt with other changes, or removed'
  series=$(jq -r .series "$kernel/build.json")
  if [[ -f $series ]]; then places+=("${series%/*}"); fi
  while read -r sum file; do
    files[$sum]=$file
  done < <(find -H "${places[@]}" -maxdepth 4 -type f \( -name '*.patch' -o -name '*.diff' \) -exec sha256sum {} + 2>/dev/null)
  while read -r sum name; do
    [[ -n ${files[$sum]:-} ]] || give_up "its patch $name has changed or cannot be found"
    patches+=("${files[$sum]}")
  done < <(jq -r '.patches[] | "\(.sha256) \(.name)"' "$kernel/build.json")
  copy_sources "$pristine"
  ((${#patches[@]})) || return 0
  GIT_DIR=/nonexistent git -C "$out.part" apply --include='fs/ocfs2/*' --include='fs/dlm/*' --include='fs/gfs2/*' "${patches[@]}" \
    2>/dev/null || give_up 'its patches do not apply to the cached source'
}

quote_for_gdb() {
  local text=${1//\\/\\\\}
  printf '"%s"' "${text//\"/\\\"}"
}

# Depending on the flavour, a source file's name is absolute, relative to the directory of the compiler, or relative to the tree.
print_gdb_commands() {
  local name compiler_dir prefix directory
  { read -r name && read -r compiler_dir; } < <(readelf --debug-dump=info --dwarf-depth=1 "$kernel/modules/fs/ocfs2/ocfs2_stackglue.ko" |
    sed -nE 's/.*DW_AT_(name|comp_dir) *: (\([^)]*\): )?//p') || give_up 'its modules have no debug information'
  prefix=${name%fs/ocfs2/*}
  for directory in "${directories[@]}"; do
    for name in "$prefix$directory" "$compiler_dir/$prefix$directory"; do
      echo "set substitute-path $(quote_for_gdb "$name") $(quote_for_gdb "$out/$directory")"
    done
  done
}

if [[ ! -d $out ]]; then
  rm -rf "$out.part"
  mkdir -p "$out.part"
  copy_from_work_copy || copy_from_debian_and_patches
  # gdb warns about a source file that is newer than its module.
  find "$out.part" -type f -exec touch -d @1 {} +
  mv -T "$out.part" "$out"
fi
print_gdb_commands

# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Implements build.sh --modules, --whole and --files. --modules builds the modules with the series up to the end of a part and
# optional extra patches, and reuses the vmlinux of the whole series. The result is a complete, bootable kernel directory.

# select_module_patches: selects the patches for a build. Sets end to the number of patches up to the part SERIES_END, chosen[] to
# these patches except the fixes in WITHOUT, and extra[] to the patches that PATCHES names.
select_module_patches() {
  local all=("${patches[@]}") without given patch found
  end=${#patches[@]} extra=()
  if [[ -n ${SERIES_END:-} ]]; then end=$(patch_count_through_part "$SERIES_END"); fi
  read -ra without <<<"${WITHOUT:-}"
  patches=("${all[@]:0:end}")
  fixes_remove "${without[@]}"
  chosen=("${patches[@]}")
  patches=("${all[@]}")
  if [[ ${PATCHES:-} == *$'\n'* ]]; then mapfile -t given < <(grep . <<<"$PATCHES"); else read -ra given <<<"${PATCHES:-}"; fi
  for patch in "${given[@]}"; do
    find_patch_variant "$(realpath "$patch")" || die 2 "PATCHES: no such patch: $patch"
    if [[ -n $found ]] && ! is_same_file_as_any "$found" "${chosen[@]}"; then extra+=("$found"); fi
  done
  convert_patches extra
}

build_modules_variant() {
  local all=("${patches[@]}") end extra chosen full
  select_module_patches
  [[ -n ${KERNEL_LINK:-} && $KERNEL_LINK != "$flavour" ]] ||
    die 2 "--$mode: set KERNEL_LINK to a new name, so that this kernel does not replace $flavour"
  if [[ $mode == modules ]]; then
    if ((${#all[@]})); then require_swappable_patches "${all[@]}"; fi
    if ((${#extra[@]})); then require_only_module_changes "${extra[@]}"; fi
    hash=$(build_cache_key)
    select_minimal_build
    full=$cache/$flavour-$hash
    if [[ ! -f $full/build.json ]]; then build "$full"; fi
    vmlinux_from=$full
  fi
  series_used=$end patches_on_top=${#extra[@]}
  if [[ ${SERIES_END:-} == none ]]; then left_out_fixes=(); fi
  patches=("${chosen[@]}" "${extra[@]}")
  if [[ $mode == whole ]]; then
    hash=$(build_cache_key)
  elif ((${#chosen[@]} < ${#all[@]} || ${#extra[@]})); then
    set_prefix_cache_key "${all[@]:end}"
    select_minimal_build
  fi
  remove_if_damaged "$cache/$flavour-$hash"
  if [[ ! -f $cache/$flavour-$hash/build.json ]]; then build "$cache/$flavour-$hash"; fi
  link_kernel_dir "$cache/$flavour-$hash" "$KERNEL_LINK"
  rm -f "$build_dir/requests/$KERNEL_LINK"
  notice "$KERNEL_LINK is ready: $cache/$flavour-$hash"
}

# export_patched_files: copies the source files PATH... to DIR, with the selected patches applied. A path that does not exist in the
# source is skipped.
export_patched_files() { # DIR PATH...
  local out=$1 end extra chosen patch path work
  shift
  select_module_patches
  patches=("${chosen[@]}" "${extra[@]}")
  require_cache_dir
  prepare_source_for_patch_check
  if [[ $source_kind == debian && $(printf '%s\n' "$@" | grep -cvE "^($module_dirs)/") != 0 ]]; then
    ensure_source_unpacked "$cache/src/$source_key"
  fi
  work=$out.work
  mkdir -p "$work/log" "$out"
  apply_series_in_staging_dir "$work/stage"
  for path; do
    if [[ " ${touched[*]} " == *" $path "* ]]; then sync_file_if_changed "$work/stage/$path" "$out/$path"; else sync_file_if_changed "$pristine/$path" "$out/$path"; fi
  done
  rm -rf "$work"
}

is_same_file_as_any() { # FILE FILE...
  local other
  for other in "${@:2}"; do
    if [[ $1 -ef $other ]]; then return; fi
  done
  return 1
}

# Prints the number of patches from the start of the series to the end of the part NAME.
patch_count_through_part() { # NAME
  local i
  if [[ $1 == none ]]; then
    echo 0
    return
  fi
  for i in "${!part_names[@]}"; do
    if [[ ${part_names[i]} == "$1" ]]; then
      echo "${part_ends[i]}"
      return
    fi
  done
  if [[ $1 == fixes ]]; then
    echo "$fixes_end"
    return
  fi
  die 2 "SERIES_END=$1: $(series_label) has no such part; there are: none ${fixes[0]:+fixes }${part_names[*]}"
}

# Exits if a patch changes a file outside the modules. The reused vmlinux would not contain that change.
require_only_module_changes() { # PATCH...
  local path
  while IFS= read -r path; do
    [[ $path =~ ^($module_dirs|Documentation)/ ]] ||
      die 2 "a patch in PATCHES changes $path, which is outside fs/ocfs2, fs/dlm and fs/gfs2: build a kernel with SERIES instead"
  done < <(touched_paths "$@")
}

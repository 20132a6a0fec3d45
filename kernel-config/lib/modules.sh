# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Implements build.sh --modules, --whole and --files. --modules builds the modules with the series up to the end of a part and
# optional extra patches, and reuses the vmlinux of the whole series. The result is a complete, bootable kernel directory.

# select_module_patches SERIES SOURCE SELECTION: makes the record SELECTION a copy of the series that ends with the part SERIES_END,
# lacks the fixes in WITHOUT, and has the patches that PATCHES names on top.
select_module_patches() {
  local -n series=$1 selection=$3
  local end without given patch chosen Variant Extra=()
  copy_record "$1" "$3"
  if [[ -n ${series[last_part]} ]]; then
    end=$(patch_count_through_last_part "$1")
    series_truncate "$3" "$end"
  fi
  if [[ ${series[last_part]} == none ]]; then selection[left_out]=; fi
  read -ra without <<<"${series[without]}"
  fixes_remove "$3" "$2" "${without[@]}"
  split_lines chosen "${selection[patches]}"
  if [[ ${series[extra]} == *$'\n'* ]]; then mapfile -t given < <(grep . <<<"${series[extra]}"); else read -ra given <<<"${series[extra]}"; fi
  for patch in "${given[@]}"; do
    find_patch_variant Variant "$2" "$(realpath "$patch")" || die 2 "PATCHES: no such patch: $patch"
    if [[ -n $Variant ]] && ! is_same_file_as_any "$Variant" "${chosen[@]}"; then Extra+=("$Variant"); fi
  done
  convert_patches Extra
  selection[patches]=$(join_lines "${chosen[@]}" "${Extra[@]}")
  selection[on_top]=${#Extra[@]}
}

build_modules_variant() { # BUILD
  local -n build=$1
  local -n series=${build[series]}
  local mode=${build[mode]} link=${build[link]} all selected dir
  local -A Selection=() VariantBuild=()
  select_module_patches "${build[series]}" "${build[source]}" Selection
  [[ -n $link && $link != "${build[flavour]}" ]] ||
    die 2 "--$mode: set KERNEL_LINK to a new name, so that this kernel does not replace $(kernel_name_for_users "${build[flavour]}")"
  split_lines all "${series[patches]}"
  split_lines selected "${Selection[patches]}"
  if [[ $mode == modules ]]; then
    require_swappable_patches modules "${all[@]}"
    require_only_module_changes "${selected[@]:${#selected[@]}-Selection[on_top]}"
    build[hash]=$(build_cache_key "$1")
    select_minimal_build "$1"
    build_kernel "$1"
  fi
  copy_record "$1" VariantBuild
  VariantBuild[series]=Selection
  if [[ $mode == whole ]]; then
    VariantBuild[hash]=$(build_cache_key VariantBuild)
  else
    VariantBuild[vmlinux_from]=$(kernel_dir "$1")
    if ((${#selected[@]} < ${#all[@]} || Selection[on_top])); then
      VariantBuild[hash]=$(prefix_cache_key VariantBuild "${all[@]:Selection[length]}")
      select_minimal_build VariantBuild
    fi
  fi
  dir=$(kernel_dir VariantBuild)
  remove_if_damaged "$dir"
  build_kernel VariantBuild
  link_kernel_dir "$dir" "$link"
  rm -f "$build_dir/requests/$link"
  notice "$(kernel_name_for_users "$link") is ready: $dir"
}

# export_patched_files: copies the source files PATH... to DIR, with the selected patches applied. A path that does not exist in the
# source is skipped.
export_patched_files() { # BUILD DIR PATH...
  local -n build=$1
  local -n source=${build[source]}
  local out=$2 work=$2.work touched path from
  local -A Selection=()
  shift 2
  select_module_patches "${build[series]}" "${build[source]}" Selection
  require_cache_dir
  prepare_source_for_patch_check "${build[source]}" "${Selection[file]}" "${build[flavour]}"
  if [[ ${source[kind]} == debian && $(printf '%s\n' "$@" | grep -cvE "^($module_dirs)/") != 0 ]]; then
    unpack_whole_source "${build[source]}"
  fi
  mkdir -p "$work/log" "$out"
  apply_series_in_staging_dir Selection "${build[source]}" "$work"
  touched=$'\n'$(paths_touched_by_series Selection)$'\n'
  for path; do
    if [[ $touched == *$'\n'"$path"$'\n'* ]]; then from=$work/stage; else from=${source[pristine]}; fi
    sync_file_if_changed "$from/$path" "$out/$path"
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

# Prints the number of patches from the start of the series to the end of the part that SERIES_END names.
patch_count_through_last_part() { # SERIES
  local -n series=$1
  local name=${series[last_part]} i
  if [[ $name == none ]]; then
    echo 0
    return
  fi
  for ((i = 1; i <= series[part_count]; i++)); do
    if [[ ${series[$i.name]} == "$name" ]]; then
      echo "${series[$i.end]}"
      return
    fi
  done
  if [[ $name == fixes ]]; then
    echo "${series[fixes_end]}"
    return
  fi
  die 2 "SERIES_END=$name: $(series_label "${series[file]}") has no such part; there are: none ${series[fixes]:+fixes }${series[part_names]}"
}

# Exits if a patch changes a file outside the modules. The reused vmlinux would not contain that change.
require_only_module_changes() { # PATCH...
  local path
  while IFS= read -r path; do
    [[ $path =~ ^($module_dirs|Documentation)/ ]] ||
      die 2 "a patch in PATCHES changes $path, which is outside fs/ocfs2, fs/dlm and fs/gfs2: build a kernel with SERIES instead"
  done < <(touched_paths "$@")
}

# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Builds one kernel directory in the cache.
#
# build.sh sets these fields of the record BUILD:
#   source, series       the names of the records SOURCE (source.sh) and SERIES (series.sh)
#   mode                 the option of build.sh without its dashes, or kernel
#   flavour, link        from KERNEL and KERNEL_LINK; the link may be empty
#   kernel_config        the value of KERNEL_CONFIG
#   compiler             the first line of gcc --version
# The libraries set:
#   fragments            the list of files that define the configuration (config.sh)
#   module_flags         additional compiler flags for modules (config.sh)
#   hash                 the cache key
#   vmlinux_from         the kernel directory whose vmlinux is reused, or empty
#   deferred_dir         the source directory that a minimal build leaves out, or empty (minimal.sh)
#   uses_debian_modules  yes or no (minimal.sh)
#   work, src, obj       the work directory, and in it the patched source and the object tree
#   release              the output of `uname -r` on this kernel
# stock.sh and custom/config.sh describe the further fields of their flavours.

# build_cache_key BUILD: prints a hash of all inputs of the build, including these scripts.
build_cache_key() {
  local -n build=$1
  local -n source=${build[source]} series=${build[series]}
  local patches fragments file
  split_lines patches "${series[patches]}"
  split_lines fragments "${build[fragments]}"
  {
    printf '%s\n' "${build[flavour]}" "${source[id]}" "${build[compiler]}" "${build[module_flags]}"
    if ((${#patches[@]})); then (cd / && sha256sum "${patches[@]}" | cut -c1-64); fi
    # Without patches, build.json lists the fixes that the source contains.
    if ((${#patches[@]} == 0)) && [[ -d $here/fixes ]]; then print_all_fix_files; fi
    printf '%s' "${series[left_out]//$'\n'/}"
    list_fully_applied_parts "${build[series]}"
    cat "${fragments[@]}" "$here/build.sh" "$here"/lib/*.sh
    if [[ -d $here/probe ]]; then list_probe_sources | while IFS= read -r file; do cat "$file"; done; fi
  } | short_sha256
}

kernel_dir() { # BUILD
  local -n build=$1
  printf '%s' "$cache/${build[flavour]}-${build[hash]}"
}

is_built() { [[ -f $(kernel_dir "$1")/build.json ]]; } # BUILD

# set_work_dir BUILD DIR: sets the fields work, src and obj.
set_work_dir() {
  local -n build=$1
  build[work]=$2 build[src]=$2/src build[obj]=$2/obj
}

# build_kernel BUILD: writes the kernel directory, unless the cache has it. In the mode config, exits after the configuration.
build_kernel() {
  local -n build=$1
  local -n source=${build[source]}
  local flavour=${build[flavour]}
  local work=$cache/work/$flavour-${source[key]}
  if [[ ${build[mode]} != config ]] && is_built "$1"; then return; fi
  require_cache_dir
  [[ $(realpath -m "$cache") != *[[:space:]:]* ]] ||
    die 2 "$cache_root: kbuild cannot work in a path with a space or a colon: set XDG_CACHE_HOME to another directory"
  mkdir -p "$cache/work"
  # Each flavour has its own lock. Flavours share only the unpacked source, which has a separate lock.
  exec 9>"$work.lock"
  if ! flock -w 1 9; then
    notice "waiting for another kernel build to release the lock $work.lock"
    flock 9
  fi
  if [[ ${build[mode]} != config ]] && is_built "$1"; then return; fi
  set_work_dir "$1" "$work"
  if [[ ! -d $work ]]; then require_free_space "$cache" 3; fi
  mkdir -p "$work/log" "$cache/src"
  set_compile_environment "$work"
  if [[ $flavour == stock ]]; then
    stock_build "$1" "$(kernel_dir "$1")"
    return
  fi
  source_prepare "${build[source]}" "$flavour" "$work"
  series_apply "${build[series]}" "${build[source]}" "$work"
  generate_config "$1"
  if [[ ${build[mode]} == config ]]; then
    notice "$flavour is configured: ${build[obj]}/.config"
    exit 0
  fi
  compile_kernel_and_modules "$1"
  if is_module "${build[obj]}" OCFS2_FS; then probe_build "$1" kernel_make "$1" O2CB_SRC="${build[src]}/fs/ocfs2/cluster"; else rm -rf "$work/probe"; fi
  write_kernel_dir "$1" "$(kernel_dir "$1")"
}

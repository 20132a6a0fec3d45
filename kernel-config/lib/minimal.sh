# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# With O2LAB_MINIMAL set, a build of the flavour stock compiles only what the standard cases need. `make lab-test` and `make smoke`
# set that variable. A complete build that is in the cache is always preferred.
#
# - fs/gfs2 and fs/dlm are deferred if only the lab's fixes change them. The kernel then has Debian's dlm.ko and no gfs2.ko, and
#   build.json has the key "deferred". o2lab completes such a kernel before it boots an image that can run GFS2.
# - stock@none takes Debian's binary modules, which have no debug information.

# select_minimal_build BUILD: given the hash of the complete build, decides what to leave out, and changes the hash if anything is.
select_minimal_build() {
  local -n build=$1
  local -n series=${build[series]}
  local patches fixes_end=${series[fixes_end]}
  build[deferred_dir]='' build[uses_debian_modules]=no
  if [[ -z ${O2LAB_MINIMAL:-} || ${build[flavour]} != stock ]] || is_built "$1"; then return; fi
  split_lines patches "${series[patches]}"
  if [[ ${build[mode]} == modules && ${#patches[@]} == 0 ]]; then
    build[uses_debian_modules]=yes
    build[hash]=$(short_sha256 <<<"${build[hash]} Debian's modules")
  elif [[ -z ${build[vmlinux_from]} ]] && changes_gfs2_or_dlm "${patches[@]:0:fixes_end}" && ! changes_gfs2_or_dlm "${patches[@]:fixes_end}"; then
    build[deferred_dir]=fs/gfs2
    # o2lab completes the kernel from the series file in its build.json, so that file must not be another checkout's.
    build[hash]=$(short_sha256 <<<"${build[hash]} deferred ${series[file]}")
  fi
}

changes_gfs2_or_dlm() { (($#)) && [[ $'\n'$(touched_paths "$@") == *$'\n'fs/@(gfs2|dlm)/* ]]; } # PATCH...

# Replaces series_apply and stock_compile. The work copy keeps its patches, so that the next edit recompiles only what it changes.
use_debian_modules() { # BUILD
  local -n build=$1
  local -n source=${build[source]}
  build[src]=${source[pristine]} build[rebuilt_dirs]='' build[not_built]=''
  : >"${build[work]}/log/compile.log"
  probe_build "$1" stock_make "$1" O2CB_SRC="${build[src]}/fs/ocfs2/cluster"
}

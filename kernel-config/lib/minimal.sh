# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# With O2LAB_MINIMAL set, a build of the flavour stock compiles only what the standard cases need. `make lab-test` and `make smoke`
# set that variable. A complete build that is in the cache is always preferred.
#
# - fs/gfs2 and fs/dlm are deferred if only the lab's fixes change them. The kernel then has Debian's dlm.ko and no gfs2.ko, and
#   build.json has the key "deferred". o2lab completes such a kernel before it boots an image that can run GFS2.
# - stock@none takes Debian's binary modules, which have no debug information.

deferred_dir='' uses_debian_modules=no

# select_minimal_build: given the key of the complete build in hash, decides what to leave out, and changes hash if anything is.
select_minimal_build() {
  deferred_dir='' uses_debian_modules=no
  if [[ -z ${O2LAB_MINIMAL:-} || $flavour != stock || -f $cache/$flavour-$hash/build.json ]]; then return; fi
  if [[ $mode == modules && ${#patches[@]} == 0 ]]; then
    uses_debian_modules=yes
    hash=$(short_sha256 <<<"$hash Debian's modules")
  elif [[ -z $vmlinux_from ]] && changes_gfs2_or_dlm "${patches[@]:0:fixes_end}" && ! changes_gfs2_or_dlm "${patches[@]:fixes_end}"; then
    deferred_dir=fs/gfs2
    # o2lab completes the kernel from the series file in its build.json, so that file must not be another checkout's.
    hash=$(short_sha256 <<<"$hash deferred $series_file")
  fi
}

changes_gfs2_or_dlm() { (($#)) && [[ $'\n'$(touched_paths "$@") == *$'\n'fs/@(gfs2|dlm)/* ]]; } # PATCH...

# Replaces series_apply and stock_compile. The work copy keeps its patches, so that the next edit recompiles only what it changes.
use_debian_modules() {
  src=$pristine touched=() rebuilt_dirs=() not_built=
  : >"$work/log/compile.log"
  probe_build stock_make O2CB_SRC="$src/fs/ocfs2/cluster"
}

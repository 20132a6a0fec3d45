#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Builds one kernel flavour for the lab from Debian's source package or a tree of one's own.
set -euo pipefail
shopt -s nullglob inherit_errexit
# What may be read in a node must not depend on who may read the files here.
umask 022
# An ordinary Debian user has no /usr/sbin in PATH, where modprobe and depmod are.
PATH=$PATH:/usr/sbin:/sbin

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
for part in common debian source series fixes config compile probe result stock prefixes modules; do
  # shellcheck source=/dev/null
  . "$here/lib/$part.sh"
done
trap 'on_exit $?' EXIT

usage() {
  cat <<'TEXT'
usage: [VARIABLE=VALUE...] build.sh [--flavours | --parts | --patches | --config | --prefixes | --modules | --whole | --files DIR PATH...]

  KERNEL      what to build: stock (Debian's ready-made kernel, with fs/ocfs2 built anew), lab, debug, or any other of --flavours;
              default: stock, and lab for a tree or tarball. debian or debian-VERSION is Debian's unpatched kernel, whatever
              KERNEL_SRC and SERIES say
  KERNEL_SRC  6.1, 6.12 (default) or 7.3 for Debian's kernel of that version, fetched into the cache; or a kernel tree or tarball, which is
              copied, never changed
  SERIES      another series file, a directory that holds one, or patches as mail.sh reads them (mbox, folder of git format-patch);
              none for the source as it is
  FIXES       none for the series without the patches of fixes/, which otherwise come first as far as they fit
  KERNEL_LINK another name than FLAVOUR for the link, to keep two builds of one flavour side by side
  SERIES_END  the series only up to the end of this part (a name of --parts, fixes for those alone, none for the source as it is); for --modules
  WITHOUT     numbers of fixes, blank-separated, that are left out; for --modules
  PATCHES     files, blank-separated or one a line, that are applied after that; for --modules
  JOBS        parallel compilers (default: number of processors)

  --flavours  print what KERNEL may be
  --parts     print the parts of the series, a line each: name, number of patches, title
  --patches   print the patches for the source that is built, a line each: part, path
  --config    only the configuration of a flavour built from source: seconds; prints where it is
  --prefixes  also the modules of every prefix of the series, part by part (`# part NAME: TITLE` in the series file),
              all for one vmlinux; the link is build/kernel/FLAVOUR-prefixes
  --modules   only the modules, of the series up to SERIES_END with PATCHES on top, for the vmlinux of the whole series: seconds
              after a change to fs/ocfs2, fs/dlm or fs/gfs2; give the link a name by KERNEL_LINK
  --whole     the same with a vmlinux of its own, so that PATCHES may change any file; not for stock
  --files     build nothing: copy these files of the source into DIR, as --modules would compile them

The result is build/kernel/FLAVOUR, a link into $XDG_CACHE_HOME/o2lab/kernel.
Exit: 0 built or up to date, 2 bad usage or input, 3 the environment could not carry the build or a patch does not apply,
4 the source does not build.
TEXT
}

mode=kernel
vmlinux_from=

cache_root=${XDG_CACHE_HOME:-${HOME:?set it, or XDG_CACHE_HOME}/.cache}/o2lab
cache=$cache_root/kernel
build_dir=${here%/*}/build

# Asks Debian for nothing before the first build.
patches_of_source() {
  flavour=${KERNEL:-stock}
  if [[ $source_kind == debian && ! -f $cache/debian/$source_base ]]; then source_version=; else source_choose_version; fi
  fixes_put_first
}

case ${1:-} in
  '') ;;
  --flavours)
    flavour_names
    exit 0
    ;;
  --parts | --patches)
    mode=${1#--}
    source_resolve_debian_name
    source_identify
    series_load
    if [[ $1 == --patches ]]; then patches_of_source >/dev/null; fi
    "${1#--}_print"
    exit 0
    ;;
  --config | --prefixes | --modules | --whole) mode=${1#--} ;;
  --files)
    (($# >= 2)) || die 2 "--files: into which directory?"
    mode=files
    ;;
  -h | --help)
    usage
    exit 0
    ;;
  *) die 2 "unknown argument $1 (--help lists what is known)" ;;
esac

[[ ${KERNEL_LINK:-x} =~ ^[A-Za-z0-9][A-Za-z0-9._@-]*$ ]] || die 2 "KERNEL_LINK=$KERNEL_LINK: a plain name, please"
source_resolve_debian_name
source_identify
flavour=${KERNEL:-$(if [[ $source_kind == debian ]]; then echo stock; else echo lab; fi)}
known=$(flavour_names)
[[ $'\n'$known$'\n' == *$'\n'"$flavour"$'\n'* ]] ||
  die 2 "KERNEL=$flavour: no such flavour; known: ${known//$'\n'/ }, and debian or debian-VERSION for Debian's unpatched kernel"
[[ $mode-$flavour != config-stock ]] || die 2 "--config: KERNEL=stock is configured by Debian"
[[ $mode-$flavour != whole-stock ]] || die 2 "--whole: KERNEL=stock has Debian's vmlinux: use KERNEL=lab"

input_hash() {
  {
    printf '%s\n' "$flavour" "$source_id" "$compiler" "$module_flags"
    if ((${#patches[@]})); then (cd / && sha256sum "${patches[@]}" | cut -c1-64); fi
    # Without patches, build.json lists the fixes that the source lacks.
    if ((${#patches[@]} == 0)) && [[ -d $here/fixes ]]; then find "$here/fixes/" -type f -print0 | LC_ALL=C sort -z | xargs -0 cat; fi
    parts_whole
    cat "${fragments[@]}" "$here/build.sh" "$here"/lib/*.sh
    if [[ -d $here/probe ]]; then probe_files | while IFS= read -r file; do cat "$file"; done; fi
  } | hash_of
}

main() {
  local tool out
  for tool in gcc:gcc make:make patch:patch sha256sum:coreutils jq:jq; do need_tool "${tool%:*}" "${tool#*:}"; done
  series_load
  source_choose_version
  fixes_put_first
  fixes_announce
  flavour_fragments
  compiler=$(gcc --version)
  compiler=${compiler%%$'\n'*}
  case $mode in
    prefixes)
      need_tool fsck.erofs erofs-utils
      prefixes_main
      return
      ;;
    modules | whole)
      modules_main
      return
      ;;
    files)
      modules_files "${@:2}"
      return
      ;;
  esac
  hash=$(input_hash)
  out=$cache/$flavour-$hash
  if [[ $mode == config || ! -f $out/build.json ]]; then build "$out"; fi
  result_link "$out" "${KERNEL_LINK:-$flavour}"
  notice "${debian_name:-$flavour} is ready: $out"
}

build() { # DIR
  need_cache
  mkdir -p "$cache/work"
  work=$cache/work/$flavour-$source_key
  # Flavours have nothing in common but the unpacked source, which has a lock of its own.
  exec 9>"$work.lock"
  if ! flock -w 1 9; then
    notice "another build holds $work.lock: waiting for it"
    flock 9
  fi
  if [[ $mode != config && -f $1/build.json ]]; then return; fi
  obj=$work/obj
  if [[ ! -d $work ]]; then need_space "$cache" 3; fi
  mkdir -p "$work/log" "$cache/src"
  compile_environment
  if [[ $flavour == stock ]]; then
    stock_build "$1"
  else
    source_prepare
    series_apply
    config_make
    if [[ $mode == config ]]; then
      notice "$flavour is configured: $obj/.config"
      exit 0
    fi
    compile_all
    probe_build kernel_make O2CB_SRC="$src/fs/ocfs2/cluster"
    result_make "$1"
  fi
}

main "$@"

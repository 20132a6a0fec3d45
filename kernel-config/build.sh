#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Builds one kernel flavour for the lab, from Debian's source package or from the user's tree or tarball.
set -euo pipefail
shopt -s nullglob inherit_errexit
# File permissions in a node must not depend on the umask of the user who builds the kernel.
umask 022
# The PATH of an ordinary Debian user lacks /usr/sbin, which has modprobe and depmod.
PATH=$PATH:/usr/sbin:/sbin

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
build_arguments=("$@")
for library in common debian source series fixes broken_fixes config file_systems compile probe result stock minimal prefixes modules; do
  # shellcheck source=/dev/null
  . "$here/lib/$library.sh"
done
trap 'report_unchecked_failure $?' EXIT

usage() {
  cat <<'TEXT'
usage: [VARIABLE=VALUE...] build.sh [--flavours | --parts | --patches | --entries | --config | --prefixes | --modules | --whole | --files DIR PATH...]

  KERNEL      the flavour to build: patched or stock (Debian's kernel with fs/ocfs2 rebuilt), lab, debug, or any other of --flavours;
              default: patched, or lab for a tree or tarball. debian or debian-VERSION is Debian's binary kernel, regardless of
              KERNEL_SRC and SERIES
  KERNEL_SRC  6.1, 6.12 (default) or 7.3 for Debian's kernel of that version, which is downloaded to the cache; or a kernel tree or
              tarball, which is copied and never modified. 6.12@latest is Debian's newest update instead of the recorded one, and
              debian-VERSION is the source of that binary kernel
  KERNEL_CONFIG a .config file, for the flavour custom, which is then the default. The options that the lab needs are added, and all
              changes are listed
  SERIES      another series file, a directory that contains one, or patches in a format of mail.sh (mbox, output directory of
              git format-patch); none for the unpatched source
  FIXES       core or full for the fixes of that DKMS package, none to omit the patches of fixes/; by default, all that apply
              cleanly are applied before the series. usable, which `o2lab --with fixes` sets, applies them even with SERIES=none,
              tries their variants for other versions, and leaves out each fix that does not compile
  LEAVE_OUT   for FIXES=usable: numbers of further fixes to leave out, so that two kernels have the same fixes
  KERNEL_LINK the name of the link instead of FLAVOUR, to keep two builds of one flavour side by side
  SERIES_END  for --modules: apply the series only up to the end of this part (a name from --parts; fixes for only the fixes; none
              for the unpatched source; core or full for the whole series with those FIXES)
  WITHOUT     for --modules: numbers of fixes to omit, separated by spaces
  PATCHES     for --modules: patch files to apply last, separated by spaces or newlines
  JOBS        the number of parallel compilers (default: the number of processors)

  --flavours  print the valid values of KERNEL
  --parts     print the parts of the series, one per line: name, number of patches, title
  --patches   print the patches for the selected source, one per line: part, path
  --entries   print the files that SERIES names, without fixes and without choosing versions, one per line: part, path
  --config    only generate the configuration of a flavour that is built from source, and print its path; takes seconds
  --prefixes  also build the modules after each part of the series (`# part NAME: TITLE` in the series file), all for the same
              vmlinux; the link is build/kernel/FLAVOUR-prefixes
  --modules   build only the modules, with the series up to SERIES_END and then PATCHES, for the vmlinux of the whole series; takes
              seconds after a change to fs/ocfs2, fs/dlm or fs/gfs2; needs KERNEL_LINK
  --whole     like --modules, but also build vmlinux, so that PATCHES may change any file; not for stock
  --files     build nothing: copy these source files to DIR, patched as --modules would compile them

The result is build/kernel/FLAVOUR, a link into $XDG_CACHE_HOME/o2lab/kernel.
Exit codes: 0 built or up to date, 2 bad usage or input, 3 a problem of the host or a patch that does not apply,
4 the source does not build.
TEXT
}

KERNEL=$(stored_kernel_name "${KERNEL:-}")
mode=kernel
vmlinux_from=

cache_root=${XDG_CACHE_HOME:-${HOME:?set it, or XDG_CACHE_HOME}/.cache}/o2lab
cache=$cache_root/kernel
build_dir=${here%/*}/build

# Selects the patches for --patches. Before the first build, Debian's archive is not queried for the package version.
patches_of_source() {
  flavour=${KERNEL:-stock}
  if [[ $source_kind == debian && $source_update != @[0-9]* && ! -f $(version_choice_file "$source_base" "$source_update") ]]; then
    source_version=
  else
    source_choose_version
  fi
  prepend_fixes_to_series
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
  --entries)
    mode=entries
    series_read
    exit 0
    ;;
  --config | --prefixes | --modules | --whole) mode=${1#--} ;;
  --files)
    (($# >= 2)) || die 2 "--files: the target directory is missing: use --files DIR PATH..."
    mode=files
    ;;
  -h | --help)
    usage
    exit 0
    ;;
  *) die 2 "unknown argument $1 (see --help)" ;;
esac

[[ ${KERNEL_LINK:-x} =~ ^[A-Za-z0-9][A-Za-z0-9._@+~-]*$ ]] || die 2 "KERNEL_LINK=$KERNEL_LINK: invalid name: use letters, digits and ._@-, and start with a letter or digit"
if [[ $mode == kernel ]] && version_of_debian_kernel_name "$KERNEL" >/dev/null; then exec "$here/binary.sh" "${KERNEL_LINK:-$KERNEL}" "$KERNEL"; fi
source_resolve_debian_name
source_identify
flavour=${KERNEL:-$(if [[ -n ${KERNEL_CONFIG:-} ]]; then echo custom; elif [[ $source_kind == debian ]]; then echo stock; else echo lab; fi)}
known=$(flavour_names)
[[ $'\n'$known$'\n' == *$'\n'"$flavour"$'\n'* ]] || is_custom_flavour "$flavour" ||
  die 2 "KERNEL=$flavour: no such flavour; known: ${known//$'\n'/ }, and debian or debian-VERSION for Debian's unpatched kernel"
[[ $mode-$flavour != config-stock ]] || die 2 "--config: KERNEL=stock uses Debian's configuration: use KERNEL=lab"
[[ $mode-$flavour != whole-stock ]] || die 2 "--whole: KERNEL=stock has Debian's vmlinux: use KERNEL=lab"

# Prints the cache key of a build: a hash of all its inputs, including these scripts.
build_cache_key() {
  {
    printf '%s\n' "$flavour" "$source_id" "$compiler" "$module_flags"
    if ((${#patches[@]})); then (cd / && sha256sum "${patches[@]}" | cut -c1-64); fi
    # Without patches, build.json lists the fixes that the source contains.
    if ((${#patches[@]} == 0)) && [[ -d $here/fixes ]]; then print_all_fix_files; fi
    printf '%s' "${left_out_fixes[@]}"
    list_fully_applied_parts
    cat "${fragments[@]}" "$here/build.sh" "$here"/lib/*.sh
    if [[ -d $here/probe ]]; then list_probe_sources | while IFS= read -r file; do cat "$file"; done; fi
  } | short_sha256
}

main() {
  local tool out
  for tool in gcc:gcc make:make patch:patch sha256sum:coreutils jq:jq; do require_tool "${tool%:*}" "${tool#*:}"; done
  series_load
  # An unknown part is refused before Debian's archive is queried.
  if [[ -n ${SERIES_END:-} && $mode =~ modules|whole|files ]]; then patch_count_through_part "$SERIES_END" >/dev/null; fi
  source_choose_version
  prepend_fixes_to_series
  report_applied_fixes
  select_config_fragments
  compiler=$(gcc --version)
  compiler=${compiler%%$'\n'*}
  case $mode in
    prefixes)
      require_tool fsck.erofs erofs-utils
      build_all_series_prefixes
      return
      ;;
    modules | whole)
      build_modules_variant
      return
      ;;
    files)
      export_patched_files "${@:2}"
      return
      ;;
  esac
  hash=$(build_cache_key)
  select_minimal_build
  out=$cache/$flavour-$hash
  remove_if_damaged "$out"
  if [[ $mode == config || ! -f $out/build.json ]]; then build "$out"; fi
  link_kernel_dir "$out" "${KERNEL_LINK:-$flavour}"
  record_request "${KERNEL_LINK:-$flavour}"
  notice "$flavour is ready: $out"
}

build() { # DIR
  require_cache_dir
  [[ $(realpath -m "$cache") != *[[:space:]:]* ]] ||
    die 2 "$cache_root: kbuild cannot work in a path with a space or a colon: set XDG_CACHE_HOME to another directory"
  mkdir -p "$cache/work"
  work=$cache/work/$flavour-$source_key
  # Each flavour has its own lock. Flavours share only the unpacked source, which has a separate lock.
  exec 9>"$work.lock"
  if ! flock -w 1 9; then
    notice "waiting for another kernel build to release the lock $work.lock"
    flock 9
  fi
  if [[ $mode != config && -f $1/build.json ]]; then return; fi
  obj=$work/obj
  if [[ ! -d $work ]]; then require_free_space "$cache" 3; fi
  mkdir -p "$work/log" "$cache/src"
  set_compile_environment
  if [[ $flavour == stock ]]; then
    stock_build "$1"
  else
    source_prepare
    series_apply
    generate_config
    if [[ $mode == config ]]; then
      notice "$flavour is configured: $obj/.config"
      exit 0
    fi
    compile_kernel_and_modules
    if is_module OCFS2_FS; then probe_build kernel_make O2CB_SRC="$src/fs/ocfs2/cluster"; else rm -rf "$work/probe"; fi
    write_kernel_dir "$1"
  fi
}

main "$@"

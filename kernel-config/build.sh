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
for library in common debian source series fixes broken_fixes config file_systems compile probe result stock minimal kernel prefixes modules; do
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
  --whole     like --modules, but also build vmlinux, so that PATCHES may change any file; not for patched
  --files     build nothing: copy these source files to DIR, patched as --modules would compile them

The result is build/kernel/FLAVOUR, a link into $XDG_CACHE_HOME/o2lab/kernel.
Exit codes: 0 built or up to date, 2 bad usage or input, 3 a problem of the host or a patch that does not apply,
4 the source does not build.
TEXT
}

locate_cache
# lib/source.sh, lib/series.sh and lib/kernel.sh describe these records.
declare -A Source=([name]=${KERNEL_SRC:-})
declare -A Series=([name]=${SERIES:-} [fix_set]=${FIXES:-} [last_part]=${SERIES_END:-} [leave_out]=${LEAVE_OUT:-} [without]=${WITHOUT:-}
  [extra]=${PATCHES:-})
declare -A Build=([source]=Source [series]=Series [mode]=kernel [flavour]=$(stored_kernel_name "${KERNEL:-}") [link]=${KERNEL_LINK:-}
  [kernel_config]=${KERNEL_CONFIG:-} [vmlinux_from]='' [deferred_dir]='' [uses_debian_modules]=no)

# As the base for patches, KERNEL=debian or debian-VERSION is the flavour stock of that version, regardless of KERNEL_SRC and SERIES.
# As KERNEL_SRC, such a name stands only for the source.
resolve_debian_name() {
  local kernel=${Build[flavour]} source=${Source[name]}
  if ! is_debian_kernel_name "$kernel"; then
    if [[ ! -e $source ]] && is_debian_kernel_name "$source"; then use_source_of_debian_kernel Source "$source"; fi
    return 0
  fi
  use_source_of_debian_kernel Source "$kernel"
  Build[flavour]=stock Build[link]=${Build[link]:-$kernel}
  if wants_usable_fixes Series; then Series[fix_set]=; fi
  case ${Build[mode]} in
    # These modes apply a series on top of Debian's kernel, so SERIES is kept. The patches of fixes/ are applied only before the
    # lab's own series.
    prefixes | parts | patches) if [[ -n ${Series[name]} && ! ${Series[name]} -ef $here/patches/series ]]; then Series[fix_set]=none; fi ;;
    *) Series[name]=none ;;
  esac
}

is_debian_kernel_name() { version_of_debian_kernel_name "$1" >/dev/null; }

# Selects the patches for --patches. Before the first build, Debian's archive is not queried for the package version.
patches_of_source() {
  local flavour=${Build[flavour]:-stock}
  set_stage_label "$flavour"
  if [[ ${Source[kind]} == debian && ${Source[update]} != @[0-9]* && ! -f $(version_choice_file "${Source[base]}" "${Source[update]}") ]]; then
    Source[version]=
  else
    source_choose_version Source
  fi
  prepend_fixes_to_series Series Source "$flavour"
}

select_flavour() {
  local flavour=${Build[flavour]} known
  : "${flavour:=$(if [[ -n ${Build[kernel_config]} ]]; then echo custom; elif [[ ${Source[kind]} == debian ]]; then echo stock; else echo lab; fi)}"
  known=$(flavour_names)
  [[ $'\n'$known$'\n' == *$'\n'"$flavour"$'\n'* ]] || is_custom_flavour "$flavour" ||
    die 2 "KERNEL=$flavour: no such flavour; known: $(flavour_names | sed 's/^stock$/patched/' | paste -sd' '), and debian or debian-VERSION for Debian's unpatched kernel"
  [[ ${Build[mode]}-$flavour != config-stock ]] || die 2 "--config: KERNEL=patched uses Debian's configuration: use KERNEL=lab"
  [[ ${Build[mode]}-$flavour != whole-stock ]] || die 2 "--whole: KERNEL=patched has Debian's vmlinux: use KERNEL=lab"
  Build[flavour]=$flavour
  set_stage_label "$flavour"
}

build_and_link_kernel() {
  local link=${Build[link]:-${Build[flavour]}} dir
  Build[hash]=$(build_cache_key Build)
  select_minimal_build Build
  dir=$(kernel_dir Build)
  remove_if_damaged "$dir"
  build_kernel Build
  link_kernel_dir "$dir" "$link"
  record_request Build "$link"
  notice "$(kernel_name_for_users "${Build[flavour]}") is ready: $dir"
}

main() {
  local mode=${Build[mode]} link=${Build[link]} tool compiler
  [[ ${link:-x} =~ ^[A-Za-z0-9][A-Za-z0-9._@+~-]*$ ]] || die 2 "KERNEL_LINK=$link: invalid name: use letters, digits and ._@-, and start with a letter or digit"
  if [[ $mode == kernel ]] && is_debian_kernel_name "${Build[flavour]}"; then exec "$here/binary.sh" "${link:-${Build[flavour]}}" "${Build[flavour]}"; fi
  resolve_debian_name
  source_identify Source
  select_flavour
  for tool in "$kernel_gcc:gcc" make:make patch:patch sha256sum:coreutils jq:jq; do require_tool "${tool%:*}" "${tool#*:}"; done
  series_load Series Source
  # An unknown part is refused before Debian's archive is queried.
  if [[ -n ${Series[last_part]} && $mode =~ modules|whole|files ]]; then patch_count_through_last_part Series >/dev/null; fi
  source_choose_version Source
  prepend_fixes_to_series Series Source "${Build[flavour]}"
  if [[ $mode != files ]]; then report_applied_fixes Series; fi
  select_config_fragments Build "${Build[flavour]}"
  compiler=$("$kernel_gcc" --version)
  Build[compiler]=${compiler%%$'\n'*}
  case $mode in
    prefixes)
      require_tool fsck.erofs erofs-utils
      build_all_series_prefixes Build
      ;;
    modules | whole) build_modules_variant Build ;;
    files) export_patched_files Build "${@:2}" ;;
    *) build_and_link_kernel ;;
  esac
}

case ${1:-} in
  '') ;;
  --flavours)
    flavour_names
    exit 0
    ;;
  --parts | --patches)
    Build[mode]=${1#--}
    resolve_debian_name
    source_identify Source
    series_load Series Source
    if [[ $1 == --patches ]]; then patches_of_source >/dev/null; fi
    "${1#--}_print" Series
    exit 0
    ;;
  --entries)
    entries_print Series
    exit 0
    ;;
  --config | --prefixes | --modules | --whole) Build[mode]=${1#--} ;;
  --files)
    (($# >= 2)) || die 2 "--files: the target directory is missing: use --files DIR PATH..."
    Build[mode]=files
    ;;
  -h | --help)
    usage
    exit 0
    ;;
  *) die 2 "unknown argument $1 (see --help)" ;;
esac
main "$@"

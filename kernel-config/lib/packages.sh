# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Finds the binary packages of any Debian kernel, on the mirror or else in the snapshot archive. For the latter, the suite is
# "snapshot". source.sh describes the record SOURCE.

# shellcheck source=/dev/null
. "${BASH_SOURCE[0]%/*}/snapshot.sh"

# list_suite_packages SUITE VERSION: prints "NAME VERSION" for the kernel packages of this Linux version in a suite of the mirror.
list_suite_packages() {
  local names
  mapfile -t names < <(run_apt_for_suite "$1" apt-cache pkgnames linux- | grep -E "^linux-[a-z-]+${2/./[.]}([^0-9]|\$)")
  if ((${#names[@]})); then run_apt_for_suite "$1" apt-cache madison "${names[@]}" | awk '{ print $1, $3 }'; fi
}

# list_kernel_packages SOURCE: like list_suite_packages, for the suite of the source.
list_kernel_packages() {
  local -n source=$1
  if [[ ${source[suite]} == snapshot ]]; then
    snapshot_list_packages "${source[base]}" "${source[version]}"
  else
    list_suite_packages "${source[suite]}" "${source[base]}"
  fi
}

# list_package_names SOURCE: prints the packages of the source's version in its suite, one per line.
list_package_names() {
  local -n source=$1
  list_kernel_packages "$1" | awk -v version="${source[version]}" '$2 == version { print $1 }'
}

# generic_release PACKAGE_NAMES PACKAGE_VERSION: prints the release of the generic kernel, as opposed to the cloud and real-time kernels.
generic_release() {
  sed -nE '/-(cloud|rt)-/d; s/^linux-(image|modules)-([0-9]+\.[0-9]+(\.[0-9]|[+]|-rc).*-amd64)(-unsigned)?$/\2/p' <<<"$1" | sed -n 1p | grep . ||
    die 2 "Debian has no kernel for amd64 in the version $2: use another version"
}

# list_image_packages PACKAGE_NAMES RELEASE: prints the packages that have the image and the modules. Linux 7 is split into several.
list_image_packages() {
  local release=$2 part package
  for part in image binary modules base; do
    # Signed packages may be published hours later than the unsigned ones.
    for package in "linux-$part-$release" "linux-$part-$release-unsigned" "linux-$part-unsigned-$release"; do
      if grep -xF -m1 "$package" <<<"$1"; then break; fi
    done
  done
}

# Prints NAME=VERSION of the package with the build tools for the source. In Linux 6.1, its name is the same for all updates.
# The mirror then keeps only the newest, which the headers of earlier updates accept.
kbuild_package() { # SOURCE
  local -n source=$1
  list_kernel_packages "$1" | sort -V -k2,2 | awk -v version="${source[version]}" -v shared="linux-kbuild-${source[base]}" '
    $1 ~ /^linux-kbuild-/ && $1 !~ /-dbgsym$/ && $2 == version { exact = $1 "=" $2 }
    $1 == shared { newest = $1 "=" $2 }
    END { print exact ? exact : newest }' | grep . ||
    die 3 "Debian's archive has no build tools for Linux ${source[version]}: use KERNEL_SRC=${source[base]}@latest"
}

# list_candidate_suites VERSION: prints the suites of the mirror that may have kernels of this Linux version.
list_candidate_suites() {
  debian_suites "$1" | cut -d' ' -f1 | tr , '\n' | grep . ||
    if [[ $1 == [0-5].* ]]; then printf '%s\n' bullseye-security bullseye; else printf '%s\n' trixie-backports sid; fi
}

# newest_version_like TEXT: reads package versions, and prints the newest that is TEXT or an update of the Linux version TEXT.
newest_version_like() {
  awk -v text="$1" '$0 == text "" || (text !~ /-/ && (index($0, text ".") == 1 || index($0, text "-") == 1))' | sort -V | tail -n1
}

# find_version_in_suite SUITE VERSION WANTED: prints the package version for an argument of locate_debian_kernel, if the suite has it.
find_version_in_suite() {
  case $1/$3 in
    # Unlike the image, the headers have the same package name in all Debian releases.
    snapshot/*-amd64) snapshot_query "binary/linux-headers-$3/" .binary_version | sort -V | tail -n1 ;;
    snapshot/*) { snapshot_query package/linux/ .version && snapshot_query "package/linux-$2/" .version; } | newest_version_like "$3" ;;
    *-amd64) list_suite_packages "$1" "$2" | awk -v name="linux-image-$3" '$1 == name || $1 == name "-unsigned" { print $2 }' | sort -V | tail -n1 ;;
    *) list_suite_packages "$1" "$2" | awk '$1 ~ /^linux-image-.*-amd64(-unsigned)?$/ { print $2 }' | newest_version_like "$3" ;;
  esac
}

# locate_debian_kernel SOURCE WANTED: sets the fields suite, version, release and package_names. WANTED is a release
# (6.1.0-18-amd64), a package version (6.1.76-1) or a Linux version (6.1.76, 5.10).
locate_debian_kernel() {
  local -n source=$1
  local base=${source[base]} suite version release=$2
  require_tool apt-get "apt; on another distribution run o2lab in its container, lab/container"
  for suite in $(list_candidate_suites "$base") snapshot; do
    if [[ $suite == snapshot ]]; then announce_snapshot_query "$base"; elif ! update_suite_package_lists "$suite" "$base"; then continue; fi
    version=$(find_version_in_suite "$suite" "$base" "$2") || exit
    [[ -n $version ]] || continue
    source[suite]=$suite source[version]=$version
    source[package_names]=$(list_package_names "$1") || exit
    if [[ $2 != *-amd64 ]]; then release=$(generic_release "${source[package_names]}" "$version") || exit; fi
    source[release]=$release
    return
  done
  die 2 "$2: no such kernel on Debian's mirror or in its snapshot archive: check the version, or give the kernel's package files"
}

# identify_debian_kernel SOURCE WANTED: sets the fields base, version and release. The answer is cached, so that a name keeps its
# meaning and needs no network.
identify_debian_kernel() {
  local -n source=$1
  local record=$cache/debian/kernel-$2 version release
  [[ $2 =~ ^([0-9]+\.[0-9]+)[-+.~0-9a-z]*$ ]] || die 2 "debian-$2: not a version of Debian's kernel, such as 6.1.76-1 or 6.1.0-18-amd64"
  source[base]=${BASH_REMATCH[1]}
  if [[ -s $record ]]; then
    read -r version release <"$record"
    source[version]=$version source[release]=$release
    return
  fi
  require_cache_dir
  locate_debian_kernel "$@"
  mkdir -p "${record%/*}"
  echo "${source[version]} ${source[release]}" >"$record.$$"
  mv "$record.$$" "$record"
}

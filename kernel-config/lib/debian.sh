# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Finds and downloads kernel packages of any Debian release into the cache, using the host's apt. Nothing is installed, and the
# host's package lists and sources do not change. kernel-config/versions lists the suites that have each kernel version.
# A suite named SUITE@TIME is that suite in Debian's snapshot archive.

# shellcheck source=/dev/null
. "${BASH_SOURCE[0]%/*}/packages.sh"

debian_versions() { sed -e '/^#/d' -e 's/ .*//' "$here/versions" | uniq; }

is_recorded_linux_version() { grep -qxF -- "$1" <<<"$(debian_versions)"; }

# debian_suites VERSION: prints lines of "SUITES RECORDED_PACKAGE_VERSION SNAPSHOT_TIME", starting with the host's own Debian release.
debian_suites() {
  local release
  # shellcheck source=/dev/null
  release=$(. /etc/os-release 2>/dev/null && printf '%s' "${VERSION_CODENAME:-}")
  awk -v version="$1" -v own="^${release:-none}" '$1 == version { print ($2 ~ own ? 0 : 1), $2, $3, $4 }' "$here/versions" |
    sort -s -k1,1 | cut -d' ' -f2-
}

# run_apt_for_suite SUITE PROGRAM ARGUMENT...: runs apt-get or apt-cache with only this suite as its source.
run_apt_for_suite() {
  local dir=$cache_root/apt/$1 program=$2
  shift 2
  "$program" -q -o Dir::State="$dir" -o Dir::State::status="$dir/status" -o Dir::Cache="$dir/cache" \
    -o Dir::Etc::SourceList="$dir/sources.list" -o Dir::Etc::SourceParts=/dev/null -o Acquire::Languages=none \
    -o APT::Sandbox::User="$(id -un)" "$@"
}

declare -gA suite_update_status=()

# update_suite_package_lists SUITE: downloads the package lists of the suite, once per build. The output of apt goes to update.log.
update_suite_package_lists() {
  local dir=$cache_root/apt/$1 status=0
  if [[ -n ${suite_update_status[$1]:-} ]]; then return "${suite_update_status[$1]}"; fi
  mkdir -p "$dir/lists/partial" "$dir/cache/archives/partial"
  : >>"$dir/status"
  {
    flock 7
    # The existing package lists must remain usable if the first step fails.
    "${here%/*}/images/debian-sources.sh" "$1" >"$dir/sources.new" && mv "$dir/sources.new" "$dir/sources.list" &&
      run_apt_for_suite "$1" apt-get update -o APT::Update::Error-Mode=any
  } 7>"$dir/.lock" >"$dir/update.log" 2>&1 || status=1
  suite_update_status[$1]=$status
  return "$status"
}

# list_source_versions SUITE VERSION: prints the package versions of this Linux version in the suite, newest first.
list_source_versions() { run_apt_for_suite "$1" apt-cache madison "linux-source-$2" | awk -F' *[|] *' '{ print $2 }'; }

# find_suite_with VERSION PACKAGE_VERSION SUITE...: sets suite to the first of the suites that has this package version.
find_suite_with() {
  local candidate
  for candidate in "${@:3}"; do
    if update_suite_package_lists "$candidate" && grep -qxF "$2" <<<"$(list_source_versions "$candidate" "$1")"; then
      suite=$candidate
      return 0
    fi
  done
  return 1
}

# find_recorded_version VERSION [PACKAGE_VERSION]: sets source_version, recorded_version and suite to the first line of
# kernel-config/versions whose package version is in Debian's archive or in its snapshot archive.
find_recorded_version() {
  local names version snapshot suites
  while read -r names version snapshot; do
    if [[ ${2:-$version} != "$version" ]]; then continue; fi
    IFS=, read -ra suites <<<"$names"
    if [[ -n $snapshot ]]; then suites+=("${suites[@]/%/@$snapshot}"); fi
    if find_suite_with "$1" "$version" "${suites[@]}"; then
      source_version=$version recorded_version=$version
      return 0
    fi
  done < <(debian_suites "$1")
  return 1
}

# find_newest_version VERSION: sets source_version and suite to the newest package in Debian's archive, and recorded_version.
find_newest_version() {
  local names version candidate found
  while read -r names version _; do
    for candidate in ${names//,/ }; do
      update_suite_package_lists "$candidate" || continue
      found=$(list_source_versions "$candidate" "$1")
      if [[ -z $found ]]; then continue; fi
      source_version=${found%%$'\n'*} suite=$candidate recorded_version=$version
      return 0
    done
  done < <(debian_suites "$1")
  return 1
}

# own_recorded_version VERSION: prints the package version that is recorded for the host's own Debian release.
own_recorded_version() { debian_suites "$1" | awk 'NR == 1 { print $2 }'; }

# find_debian_source_version VERSION [@latest | @PACKAGE_VERSION]: sets source_version, suite and recorded_version (the package
# version that the series was tested on). By default, another version is chosen only if the host's recorded one cannot be fetched.
# The choice of that recorded version is cached for ever, and any other for 12 hours, or for as long as there is no network.
find_debian_source_version() {
  local record=$cache/debian/$1${2:-} own_suite
  if [[ ${2:-} == @[0-9]* ]]; then
    source_version=${2#@}
    read -r own_suite recorded_version _ <<<"$(debian_suites "$1")"
    suite=${own_suite%%,*}
    return
  fi
  if [[ -s $record ]]; then
    read -r source_version suite recorded_version <"$record"
    if [[ -z ${2:-} && $source_version == "$(own_recorded_version "$1")" ]]; then return; fi
    if grep -qF " $recorded_version " <<<"$(debian_suites "$1")" && [[ -n $(find "$record" -mmin -720) ]]; then return; fi
  fi
  require_tool apt-get "apt; on another distribution run o2lab in its container, lab/container"
  require_cache_dir
  mkdir -p "$cache/debian"
  if { [[ -z ${2:-} ]] && find_recorded_version "$1"; } || find_newest_version "$1"; then
    printf '%s %s %s\n' "$source_version" "$suite" "$recorded_version" >"$record.$$"
    mv "$record.$$" "$record"
    return
  fi
  read -r own_suite recorded_version _ <<<"$(debian_suites "$1")"
  [[ -s $record ]] || die 3 "cannot fetch Linux $1 from Debian: $(apt_update_error "${own_suite%%,*}")"
  notice "cannot query Debian's archive for Linux $1: using $source_version"
}

# locate_source_version: sets suite to one that has source_version now. Debian may have replaced that version since it was chosen.
locate_source_version() {
  local suites
  mapfile -t suites < <(debian_suites "$source_base" | cut -d' ' -f1 | tr , '\n')
  if [[ $suite == snapshot ]] || find_suite_with "$source_base" "$source_version" "$suite" "${suites[@]}" ||
    find_recorded_version "$source_base" "$source_version"; then
    return
  fi
  update_suite_package_lists "$suite" || die 3 "cannot fetch Linux $source_version from Debian: $(apt_update_error "$suite")"
  rm -f "$cache/debian/$source_base@latest"
  suite=snapshot
  load_package_names
  if [[ -n $package_names ]]; then return; fi
  die 3 "Linux $source_version is not in Debian's archive, and no snapshot of it was found: use KERNEL_SRC=$source_base@latest"
}

apt_update_error() { # SUITE
  local log=$cache_root/apt/$1/update.log line
  line=$(grep -m1 -E '^(E|debian-sources.sh): ' "$log" 2>/dev/null) || line="E: no linux-source in $1"
  case $line in
    *' 401 '*) line+="; the mirror's password must be in a file of /etc/apt/auth.conf.d that you can read" ;;
    'E: Failed to fetch'*) line+='; check the network and the proxy' ;;
  esac
  printf '%s (log %s)' "${line#*: }" "$log"
}

# debian_download DIR PACKAGE=VERSION...: downloads the packages and unpacks them into DIR.
debian_download() {
  local dir=$1 log=$cache_root/apt/$suite/download.log deb
  shift
  rm -rf "$dir"
  mkdir -p "$dir/debs"
  if [[ $suite == snapshot ]]; then
    snapshot_download "$dir/debs" "$@"
  elif ! (cd "$dir/debs" && run_apt_for_suite "$suite" apt-get download "$@") >"$log" 2>&1; then
    die 3 "cannot fetch $*: $(grep -m1 '^E: ' "$log" || tail -n1 "$log")"
  fi
  for deb in "$dir"/debs/*.deb; do
    dpkg-deb -x "$deb" "$dir" || die 3 "cannot unpack $deb"
    rm "$deb"
  done
  rmdir "$dir/debs"
}

# download_debian_tarball VERSION: downloads the source tarball of this version into the cache, and sets source_path.
download_debian_tarball() {
  local partial=$cache/debian/source.part.$$
  source_path=$cache/debian/linux-source-$source_version.tar.xz
  if [[ -f $source_path ]]; then return; fi
  require_free_space "$cache" 1
  stage_begin fetch
  locate_source_version
  debian_download "$partial" "linux-source-$1=$source_version"
  mv "$partial/usr/src/linux-source-$1.tar.xz" "$source_path"
  rm -rf "$partial"
  stage_end "linux-source-$1 $source_version"
}

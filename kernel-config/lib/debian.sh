# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Finds and downloads kernel packages of any Debian release into the cache, using the host's apt. Nothing is installed, and the
# host's package lists and sources do not change. kernel-config/versions lists the suites that have each kernel version.
# A suite named SUITE@TIME is that suite in Debian's snapshot archive. source.sh describes the record SOURCE.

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
  "$program" -q -o Dir::State="$dir" -o Dir::State::Lists="$dir/lists" -o Dir::State::status="$dir/status" -o Dir::Cache="$dir/cache" \
    -o Dir::Etc::SourceList="$dir/sources.list" -o Dir::Etc::SourceParts=/dev/null -o Acquire::Languages=none \
    -o APT::Sandbox::User="$(id -un)" "$@"
}

# The results of apt-get update, which runs once per process and suite.
declare -gA suite_update_status=() suite_update_error=()
snapshot_error=''

# update_suite_package_lists SUITE VERSION: downloads the package lists of the suite, to search them for this Linux version. The
# output of apt goes to update.log.
update_suite_package_lists() {
  local dir=$cache_root/apt/$1 status=0 options=()
  if [[ -n ${suite_update_status[$1]:-} ]]; then return "${suite_update_status[$1]}"; fi
  if [[ $1 == *@* ]]; then
    announce_snapshot_query "$2"
    # After a timeout, apt connects a second time, even without retries.
    options=(-o Acquire::http::Timeout=$((snapshot_timeout / 2)) -o Acquire::Retries=0)
  fi
  mkdir -p "$dir/lists/partial" "$dir/cache/archives/partial"
  : >>"$dir/status"
  run_with_log "$dir/update.log" download_package_lists "$1" "${options[@]}" || status=1
  suite_update_status[$1]=$status
  if ((status)); then suite_update_error[$1]=$(apt_error_line); fi
  if ((status)) && [[ $1 == *@* ]]; then snapshot_error=${suite_update_error[$1]}; fi
  return "$status"
}

download_package_lists() { # SUITE APT_OPTION...
  local dir=$cache_root/apt/$1
  {
    flock 7
    # The existing package lists must remain usable if the first step fails.
    "${here%/*}/images/debian-sources.sh" "$1" >"$dir/sources.new" && mv "$dir/sources.new" "$dir/sources.list" &&
      run_apt_for_suite "$1" apt-get update -o APT::Update::Error-Mode=any "${@:2}"
  } 7>"$dir/.lock"
}

# list_source_versions SUITE VERSION: prints the package versions of this Linux version in the suite, newest first.
list_source_versions() { run_apt_for_suite "$1" apt-cache madison "linux-source-$2" | awk -F' *[|] *' '{ print $2 }'; }

# find_suite_with SOURCE PACKAGE_VERSION SUITE...: sets the field suite to the first of the suites that has this package version.
find_suite_with() {
  local -n source=$1
  local candidate
  for candidate in "${@:3}"; do
    # Each further suite of a snapshot archive that does not work would cost another timeout.
    if [[ $candidate == *@* && -n $snapshot_error && $snapshot_error != *' 404 '* ]]; then continue; fi
    if update_suite_package_lists "$candidate" "${source[base]}" && grep -qxF "$2" <<<"$(list_source_versions "$candidate" "${source[base]}")"; then
      source[suite]=$candidate
      return 0
    fi
  done
  return 1
}

# find_recorded_version SOURCE [PACKAGE_VERSION]: sets the fields version, recorded and suite to the first line of
# kernel-config/versions whose package version is in Debian's archive or in its snapshot archive.
find_recorded_version() {
  local -n source=$1
  local names version snapshot suites
  while read -r names version snapshot; do
    if [[ ${2:-$version} != "$version" ]]; then continue; fi
    IFS=, read -ra suites <<<"$names"
    if [[ -n $snapshot ]]; then suites+=("${suites[@]/%/@$snapshot}"); fi
    if find_suite_with "$1" "$version" "${suites[@]}"; then
      source[version]=$version source[recorded]=$version
      return 0
    fi
  done < <(debian_suites "${source[base]}")
  return 1
}

# list_versions_with_image VERSION SUITE: like list_source_versions, but only the versions whose generic kernel is in the suite too.
list_versions_with_image() {
  list_suite_packages "$2" "$1" | awk '$1 ~ /^linux-(image|modules)-[0-9].*-amd64(-unsigned)?$/ && $1 !~ /-(cloud|rt)-/ { print $2 }' |
    grep -xFf <(list_source_versions "$2" "$1") || true
}

# find_newest_version SOURCE: sets the fields version and suite to the newest package in Debian's archive, and the field recorded.
# Debian may publish a source before its binary packages, so a version that has both is preferred.
find_newest_version() {
  local -n source=$1
  local names version candidate found newest=''
  while read -r names version _; do
    for candidate in ${names//,/ }; do
      update_suite_package_lists "$candidate" "${source[base]}" || continue
      found=$(list_versions_with_image "${source[base]}" "$candidate")
      for found in ${found:-$(list_source_versions "$candidate" "${source[base]}")}; do
        if dpkg --compare-versions "$found" gt "$newest"; then newest=$found source[suite]=$candidate; fi
      done
    done
    if [[ -z $newest ]]; then continue; fi
    source[version]=$newest source[recorded]=$version
    return 0
  done < <(debian_suites "${source[base]}")
  return 1
}

# own_recorded_version VERSION: prints the package version that is recorded for the host's own Debian release.
own_recorded_version() { debian_suites "$1" | awk 'NR == 1 { print $2 }'; }

# list_own_suites VERSION: prints the suites of the line for the host's own Debian release.
list_own_suites() { debian_suites "$1" | awk 'NR == 1 { print $1 }' | tr , '\n'; }

# own_suites_error VERSION: prints the error of apt for the first of these suites that this build could not read.
own_suites_error() {
  local candidate
  for candidate in $(list_own_suites "$1"); do
    if [[ ${suite_update_status[$candidate]:-} != 1 ]]; then continue; fi
    apt_update_error "$candidate"
    return
  done
}

# version_choice_file VERSION [@latest]: prints the file that stores the choice, as "PACKAGE_VERSION SUITE RECORDED_VERSION". A second
# line has the reason for a substitute. Checkouts that share the cache may record different versions, and each keeps its own choice.
version_choice_file() { printf '%s' "$cache/debian/$1${2:-"-for-$(own_recorded_version "$1")"}"; }

# The reason for a substitute starts with this text if the mirror lacks the recorded version.
not_on_mirror='the mirror does not have it'

# load_version_choice SOURCE UPDATE: sets the fields of find_debian_source_version from the cache. Fails if no choice is valid.
load_version_choice() {
  local -n source=$1
  local base=${source[base]} record relation=eq version suite recorded reason=''
  record=$(version_choice_file "$base" "$2")
  [[ -s $record ]] || return 1
  { read -r version suite recorded && { read -r reason || true; }; } <"$record"
  source[version]=$version source[suite]=$suite source[recorded]=$recorded source[substitute_reason]=$reason
  # Debian does not bring back a version that it has replaced, but a mirror that lags gets the recorded version later.
  if [[ $reason == "$not_on_mirror"* ]]; then relation=ge; fi
  if [[ -z $2 ]] && dpkg --compare-versions "$version" "$relation" "$(own_recorded_version "$base")"; then return; fi
  grep -qF " $recorded " <<<"$(debian_suites "$base")" && [[ -n $(find "$record" -mmin -720) ]]
}

# adopt_earlier_choice VERSION REASON: stores the last choice for another recorded version as the substitute, so that a host without
# a network still builds after an update of o2lab. Releases up to 0.4 named the file after VERSION alone.
adopt_earlier_choice() {
  local file newest='' version old_suite
  for file in "$cache/debian/$1" "$cache/debian/$1"-for-*; do
    if [[ -s $file && $file -nt $newest ]]; then newest=$file; fi
  done
  [[ -n $newest ]] && read -r version old_suite _ <"$newest" &&
    printf '%s %s %s\n%s\n' "$version" "$old_suite" "$(own_recorded_version "$1")" "$2" >"$(version_choice_file "$1")"
}

# choose_and_store_version SOURCE UPDATE: sets the fields of find_debian_source_version from Debian's archives.
choose_and_store_version() {
  local -n source=$1
  local base=${source[base]} previous=${source[version]} record error
  record=$(version_choice_file "$base" "$2")
  if { [[ -z $2 ]] && find_recorded_version "$1"; } || find_newest_version "$1"; then
    error=$(own_suites_error "$base")
    source[substitute_reason]=
    if [[ -z $2 && ${source[version]} != "$(own_recorded_version "$base")" ]]; then
      source[substitute_reason]=${error:-$not_on_mirror${snapshot_error:+"; the snapshot archive: $snapshot_error"}}
    fi
    printf '%s %s %s\n%s\n' "${source[version]}" "${source[suite]}" "${source[recorded]}" "${source[substitute_reason]}" >"$record.$$"
    mv "$record.$$" "$record"
    if [[ -n $previous && $previous != "${source[version]}" ]]; then notice "Debian's Linux ${source[version]} replaces $previous, which earlier builds used"; fi
    return
  fi
  error=$(own_suites_error "$base")
  : "${error:="the mirror has no linux-source-$base${snapshot_error:+"; the snapshot archive: $snapshot_error"}"}"
  if [[ -z $previous ]] && { [[ -n $2 ]] || ! adopt_earlier_choice "$base" "$error"; }; then die 3 "cannot fetch Linux $base from Debian: $error"; fi
  # Otherwise each build of a run would wait for the archives again.
  touch "$record"
  load_version_choice "$@" || true
  notice "using ${source[version]} again, because Debian's archive cannot be queried for Linux $base: $error"
}

# find_debian_source_version SOURCE UPDATE: sets the fields version, suite and recorded. UPDATE is empty, @latest or
# @PACKAGE_VERSION. By default, a substitute is chosen only if the host's recorded version cannot be fetched, and the field
# substitute_reason then says why. The choice is cached for ever, so that the kernel does not change between the builds of a run.
# The exceptions are @latest and a substitute that an error or a lag of the mirror has caused, which are checked again after 12 hours.
find_debian_source_version() {
  local -n source=$1
  local suites recorded
  source[version]='' source[substitute_reason]=''
  if [[ $2 == @[0-9]* ]]; then
    read -r suites recorded _ <<<"$(debian_suites "${source[base]}")"
    source[version]=${2#@} source[suite]=${suites%%,*} source[recorded]=$recorded
    return
  fi
  if load_version_choice "$@"; then return; fi
  require_tool apt-get "apt; on another distribution run o2lab in its container, lab/container"
  require_cache_dir
  mkdir -p "$cache/debian"
  # Builds that start together must make the same choice.
  {
    flock 6
    load_version_choice "$@" || choose_and_store_version "$@"
  } 6>"$cache/debian/.lock-${source[base]}"
}

# locate_source_version SOURCE: sets the field suite to one that has the version now. Debian may have replaced that version since
# it was chosen.
locate_source_version() {
  local -n source=$1
  local base=${source[base]} version=${source[version]} suite=${source[suite]} suites record reply
  local remedy="use KERNEL_SRC=$base@latest"
  mapfile -t suites < <(debian_suites "$base" | cut -d' ' -f1 | tr , '\n')
  if [[ $suite == snapshot ]] || find_suite_with "$1" "$version" "$suite" "${suites[@]}" || find_recorded_version "$1" "$version"; then return; fi
  update_suite_package_lists "${suite%@*}" "$base" || die 3 "cannot fetch Linux $version from Debian: $(apt_update_error "${suite%@*}")"
  source[suite]=snapshot
  announce_snapshot_query "$base"
  if reply=$(list_package_names "$1" 2>&1) && [[ -n $reply ]]; then return; fi
  # This build keeps its version. The next command chooses again.
  for record in "$(version_choice_file "$base")" "$(version_choice_file "$base" @latest)"; do
    if [[ -s $record && $(<"$record") == "$version "* ]]; then rm -f "$record"; else continue; fi
    if [[ ${source[update]:-} != @[0-9]* ]]; then remedy='run the command again to use the newest version'; fi
  done
  : "${reply:=the snapshot archive does not have it either}"
  die 3 "Linux $version is not on the mirror; ${reply##*kernel: error: }; $remedy"
}

# Prints the error of apt in tool_output.
apt_error_line() {
  { grep_tool_output -m1 -E '^(E|debian-sources.sh): ' || echo "${tool_output##*$'\n'}"; } | sed -E 's/^(E|debian-sources.sh): //' | tr -s ' '
}

apt_update_error() { # SUITE
  local log=$cache_root/apt/$1/update.log line=${suite_update_error[$1]}
  if [[ $line == *' 401 '* ]]; then line+="; the mirror's password must be in a file of /etc/apt/auth.conf.d that you can read"; fi
  printf '%s (log %s)' "$line" "$log"
}

# debian_download SUITE DIR PACKAGE=VERSION...: downloads the packages and unpacks them into DIR.
debian_download() {
  local suite=$1 dir=$2 deb error
  shift 2
  rm -rf "$dir"
  mkdir -p "$dir/debs"
  if [[ $suite == snapshot ]]; then
    snapshot_download "$dir/debs" "$@"
  elif ! tool_output=$(cd "$dir/debs" && run_apt_for_suite "$suite" apt-get download "$@" 2>&1); then
    die 3 "cannot fetch $*: $(apt_error_line)"
  fi
  for deb in "$dir"/debs/*.deb; do
    error=$(dpkg-deb -x "$deb" "$dir" 2>&1) || die 3 "cannot unpack ${deb##*/}: ${error%%$'\n'*}"
    rm "$deb"
  done
  rmdir "$dir/debs"
}

# download_debian_tarball SOURCE: downloads the source tarball to its path in the cache.
download_debian_tarball() {
  local -n source=$1
  local partial=$cache/debian/source.part.$$ package=linux-source-${source[base]}
  if [[ -f ${source[path]} ]]; then return; fi
  require_free_space "$cache" 1
  stage_begin fetch
  locate_source_version "$1"
  debian_download "${source[suite]}" "$partial" "$package=${source[version]}"
  mv "$partial/usr/src/$package.tar.xz" "${source[path]}"
  rm -rf "$partial"
  stage_end "$package ${source[version]}"
}

# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Finds and downloads single packages in Debian's snapshot archive, through its JSON interface. No signed package list covers
# these downloads, so they use HTTPS.

snapshot_url=${O2LAB_SNAPSHOT_URL:-https://snapshot.debian.org}
# Messages end up in published reports, so they omit a password.
snapshot_name=${snapshot_url/:\/\/*@/://}

# The seconds for which a query waits for a reply. Many networks drop all traffic to hosts other than their mirror.
snapshot_timeout=20

snapshot_announced=''

announce_snapshot_query() { # VERSION
  if [[ -z $snapshot_announced ]]; then notice "querying Debian's snapshot archive for Linux $1, with a timeout of $snapshot_timeout s"; fi
  snapshot_announced=yes
}

# snapshot_get PATH FILE [TIMEOUT]: fails if the archive has no such path, and exits after any other error.
snapshot_get() {
  local reply timeout=${3:-$snapshot_timeout}
  require_tool curl curl
  if reply=$(curl -qfsSL --proto-redir =https --connect-timeout "$timeout" --speed-time "$timeout" --retry 2 --retry-max-time "$((timeout / 2))" \
    -o "$2" "$snapshot_url/$1" 2>&1); then
    return
  fi
  [[ $reply == *'error: 404'* ]] || die 3 "the snapshot archive $snapshot_name cannot be read: curl: $(sed -n 's/^curl: //p' <<<"$reply" | tail -n1)"
  return 1
}

# snapshot_query PATH FILTER: prints the results of a query through a jq filter. Prints nothing for an unknown package or version.
snapshot_query() (
  local reply_file results
  reply_file=$(mktemp)
  # shellcheck disable=SC2064  # expand now: the local variable may be gone when the trap runs
  trap "rm -f ${reply_file@Q}" EXIT
  snapshot_get "mr/$1" "$reply_file" || exit 0
  results=$(jq -r ".result[] | $2" "$reply_file" 2>&1) || die 3 "$snapshot_name/mr/$1: the reply is not the expected JSON: ${results##*$'\n'}"
  if [[ -n $results ]]; then echo "$results"; fi
)

# snapshot_list_packages VERSION PACKAGE_VERSION: prints "NAME VERSION" for each package that was built from that source. A newer
# kernel for an old Debian release has the Linux version in the name of its source package.
snapshot_list_packages() {
  local package
  for package in linux "linux-$1"; do
    snapshot_query "package/$package/$2/binpackages" '"\(.name) \(.version)"' || exit
  done
}

snapshot_download() { # DIR PACKAGE=VERSION...
  local package sum
  for package in "${@:2}"; do
    sum=$(snapshot_query "binary/${package/=//}/binfiles" 'select(.architecture == "amd64" or .architecture == "all").hash') || exit
    sum=${sum%%$'\n'*}
    { [[ $sum =~ ^[0-9a-f]{40}$ ]] && snapshot_get "file/$sum" "$1/$sum.deb" 120; } ||
      die 3 "$snapshot_name has no file for $package: use another version"
    [[ $(sha1sum <"$1/$sum.deb") == "$sum "* ]] || die 3 "$package: the download from $snapshot_name has a wrong checksum: try again"
  done
}

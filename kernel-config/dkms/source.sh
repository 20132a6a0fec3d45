#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Writes the files of both DKMS packages to DIRECTORY/PACKAGE, and their maintainer scripts to DIRECTORY/debian. For each version
# of Linux, a package has the patches of its set, and fs/ocfs2 with those patches: the source of patched@core or patched@full.
# usage: source.sh DIRECTORY [VERSION...]    the default is all versions in the file `versions`
set -euo pipefail
shopt -s nullglob inherit_errexit
umask 022

if (($# == 0)) || [[ $1 == -* ]]; then
  echo 'usage: source.sh DIRECTORY [VERSION...]' >&2
  exit 2
fi
mkdir -p "$1/debian"
out=$(realpath "$1")
unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
for library in common debian source series fixes; do
  # shellcheck source=/dev/null
  . "$here/lib/$library.sh"
done
recipe=$here/dkms
locate_cache
set_stage_label dkms
declare -A Source Series FixOptions

# The build drops the fixes that do not apply to another source than the recorded one. A package must not lose them silently.
require_all_fixes() { # FIX...
  local fix lost=''
  for fix; do
    if [[ " ${Series[fixes]//$'\n'/ } " != *" $fix "* ]]; then lost+=" $(fix_number "$fix")"; fi
  done
  [[ -z $lost || ${ALLOW_LOST_FIXES:-} == 1 ]] ||
    die 3 "the fixes$lost do not apply to Linux ${Source[version]}: run make rebase KERNEL_SRC=${Source[base]}@latest, or set ALLOW_LOST_FIXES=1 for a test build"
}

# write_patches DIR: writes the parts of the patches that change fs/ocfs2, numbered in their order, and their list for apply-patches.
write_patches() {
  local patches patch outside needs number=100
  split_lines patches "${Series[patches]}"
  mkdir -p "$1"
  : >"$1/series"
  for patch in "${patches[@]}"; do
    outside=$(touched_paths "$patch" | grep -vE '^(fs/ocfs2/|Documentation/|MAINTAINERS$)' | sed -n 1p) || true
    [[ -z $outside ]] || die 2 "${patch##*/} changes $outside, but the package has only fs/ocfs2: give it set=lab in $here/fixes/series"
    [[ $(touched_paths "$patch") == *fs/ocfs2/* ]] || continue
    number=$((number + 1))
    awk '/^diff --git / { skips = $3 !~ "^a/fs/ocfs2/" } !skips' "$patch" >"$1/$number-${patch##*/}"
    if [[ $patch == "$here"/fixes/* ]]; then
      needs=${FixOptions[$(fix_number "$patch").needs]:-}
      echo "$number-${patch##*/} fix${needs:+ ${needs//,/ }}"
    else
      echo "$number-${patch##*/} series"
    fi >>"$1/series"
  done
}

write_version() { # DIR VERSION SET
  local wanted
  Source=([name]=$2) Series=([fix_set]=$3)
  source_identify Source
  series_load Series Source
  if [[ -n ${Series[fixes]} ]]; then read_fix_list FixOptions; fi
  source_choose_version Source
  split_lines wanted "${Series[fixes]}"
  prepend_fixes_to_series Series Source
  require_all_fixes "${wanted[@]}"
  unpack_cluster_fs_sources Source
  work=$scratch/$3-$2
  src=$work/src
  mkdir -p "$work/log" "$src/fs" "$work/server/fs" "$1/packaged/fs"
  cp -r "${Source[pristine]}/fs/ocfs2" "$src/fs/"
  cp -r "${Source[pristine]}/fs/ocfs2" "$work/server/fs/"
  series_apply Series Source "$work"
  cp -r "$src/fs/ocfs2" "$1/packaged/fs/"
  cp "$src/Documentation/filesystems/ocfs2-heartbeat.rst" "$out/"
  write_patches "$1/patches"
  # The script that patches a server's own source must arrive at the source that the lab tests.
  {
    "$recipe/server/apply-patches" "$1" "$work/server" "$work/history" && diff -rq "${Source[pristine]}/fs/ocfs2" "$work/history/0/fs/ocfs2" &&
      diff -rq "$src/fs/ocfs2" "$work/server/fs/ocfs2"
  } >"$work/log/server.log" ||
    die 3 "a server could not patch Linux ${Source[version]} as the lab does: $(tail -n1 "$work/log/server.log")"
  echo "${Source[version]}" >"$1/base"
  echo "$release-$3-$(cat "$1"/patches/*.patch | short_sha256 | cut -c1-8)" >"$1/patch-set"
}

write_package() { # PACKAGE SET
  local root=$out/$1 version script lib=$out/$1/usr/lib/ocfs2-membership source=$out/$1/usr/src/ocfs2-membership-$release
  for version in "${versions[@]}"; do write_version "$source/$version" "$version" "$2"; done
  cp "$recipe/Kbuild" "$source/"
  install -D -t "$lib" "$recipe"/server/{apply-patches,build-modules,make-modules,status}
  cp "$recipe/server/functions" "$lib/"
  printf "package=%s\nrelease=%s\nsupported_versions='%s'\n" "$1" "$release" "${versions[*]}" >"$lib/config"
  install -D "$recipe/server/kernel-hook" "$root/etc/kernel/postinst.d/ocfs2-membership"
  install -D "$recipe/server/kernel-hook" "$root/etc/kernel/header_postinst.d/ocfs2-membership"
  install -D "$recipe/server/motd" "$root/etc/update-motd.d/60-ocfs2-membership"
  install -D -m 644 "$recipe/server/apt.conf" "$root/etc/apt/apt.conf.d/60ocfs2-membership"
  for script in "$recipe"/maintainer-scripts/*; do sed "s/@PACKAGE@/$1/g" "$script" >"$out/debian/$1.${script##*/}"; done
  sed "s/@VERSIONS@/$(printf '%s\n' "${versions[@]//./[.]}" | paste -sd'|')/" "$recipe/dkms.conf" >"$out/debian/$1.dkms"
  printf 'interest-noawait /usr/src/linux-source-%s.tar.xz\n' "${versions[@]}" >"$out/debian/$1.triggers"
}

for tool in patch:patch dpkg-parsechangelog:dpkg-dev; do require_tool "${tool%:*}" "${tool#*:}"; done
require_cache_dir
scratch=$(mktemp -d "$cache/dkms.XXXXXX")
trap 'code=$?; rm -rf "$scratch"; report_unchecked_failure "$code"' EXIT
release=$(dpkg-parsechangelog -l "$recipe/debian/changelog" -S Version)
versions=("${@:2}")
((${#versions[@]})) || mapfile -t versions < <(grep '^[0-9]' "$recipe/versions")
write_package ocfs2-membership-core-dkms core
write_package ocfs2-membership-dkms full

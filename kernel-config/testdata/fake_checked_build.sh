#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Replaces build.sh in the tests of check-fixes/. Writes only build.json. The kernel lacks the fixes in WITHOUT, and those that
# the file `dropped` of the repository lists as "VERSION NUMBER".
set -euo pipefail
shopt -s nullglob
here=${BASH_SOURCE[0]%/*}
version=${KERNEL_SRC:-${KERNEL#debian-}}
version=${version/debian/6.12} link=${KERNEL_LINK:-$KERNEL} patches='' missing=" ${WITHOUT:-} "
# Like any build, this one may read its standard input.
cat >/dev/null
if [[ -e $here/../broken ]]; then
  echo 'kernel: error: compiling failed'
  exit 4
fi
while read -r dropped_version number; do
  if [[ $dropped_version == "$version" ]]; then missing+="$number "; fi
done <"$here/../dropped"
if [[ $KERNEL == stock ]]; then
  while read -r sum file; do
    file=${file##*/}
    if [[ $missing != *" ${file%%-*} "* ]]; then patches+=",{\"name\": \"$file\", \"sha256\": \"$sum\"}"; fi
  done < <(find "$here/fixes" -name '*.patch' -exec sha256sum {} +)
fi
mkdir -p "$here/../build/kernel/$link"
echo "{\"hash\": \"of-$link\", \"release\": \"$version.1\", \"patches\": [${patches#,}]}" >"$here/../build/kernel/$link/build.json"

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Keeps a checksum of the compiler and of every file in a precompiled header in SUM_FILE, which is written only if the checksum changes.
# Runs in every build (pch.cmake). SUM_FILE has no path of the checkout, so that checkouts share ccache's objects.
# Usage: pch_checksum.sh SUM_FILE SETTINGS HEADER COMPILER [OPTION...]
set -euo pipefail

sum_file=$1 settings=$2 header=$3
compiler=("${@:4}")
list=$sum_file.headers

checksum() {
  printf '%s\n' "$settings"
  stat -L -c '%s %Y' "${compiler[0]}"
  # A header that is gone changes the checksum too.
  { xargs -r -d '\n' cksum -- <"$list" 2>/dev/null || true; } | cut -d' ' -f1,2 | sha256sum
}

# The preprocessor takes a second, so it runs only if a file that it read the last time has changed.
if [[ -f $sum_file && $list -nt $header && $(checksum) == "$(<"$sum_file")" ]]; then exit 0; fi

trace=$("${compiler[@]}" -x c++ -w -M -MF /dev/null -H "$header" 2>&1) || {
  grep -v '^\.\+ ' <<<"$trace" >&2
  exit 1
}
sed -n 's/^\.\+ //p' <<<"$trace" | awk '!seen[$0]++' >"$list.part"
mv "$list.part" "$list"
sum=$(checksum)
if [[ ! -f $sum_file || $sum != "$(<"$sum_file")" ]]; then printf '%s\n' "$sum" >"$sum_file"; fi

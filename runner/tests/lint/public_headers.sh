#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that runner/public_headers lists exactly the headers of the case API, so that the API neither grows nor shrinks unnoticed,
# and that every entry of runner/moved_headers forwards to a header that exists.
set -euo pipefail
unset CDPATH
cd "$(dirname -- "$0")/../../.."

declare -A reached=() moved_to=()
status=0

while read -r old new; do
  moved_to[$old]=$new
  [[ -e runner/src/$new ]] || { echo "runner/moved_headers: $old forwards to $new, which does not exist" >&2; status=1; }
  [[ ! -e runner/src/$old ]] || { echo "runner/moved_headers: $old is an old path and cannot be used for a new header" >&2; status=1; }
done < <(grep -v '^#' runner/moved_headers)

# visit INCLUDE: marks the header and all that it includes as reached.
visit() {
  local name=${moved_to[$1]:-$1} file include
  for file in "runner/src/$name" "cases/${name##*/}" ''; do [[ ! -e $file ]] || break; done
  [[ -n $file ]] || { echo "a case of a release includes \"$1\", which is gone: add it to runner/moved_headers" >&2; status=1; return; }
  [[ -z ${reached[$file]:-} ]] || return 0
  reached[$file]=1
  while read -r include; do visit "$include"; done < <(sed -nE 's/^#include "([^"]*)".*/\1/p' "$file")
}

while read -r include; do visit "${include#../../}"; done < <(
  printf '%s\n' caseapi/lab.h caseapi/triggers.h cases/*.h
  # pack_release.sh records only the cases that keep to the list, so a release cannot add a header.
  for archive in runner/testdata/releases/*.tar.xz; do tar -xOf "$archive" --wildcards 'cases/*.cc'; done |
    sed -nE 's/^#include "([^"]*)".*/\1/p' | sort -u
)

while read -r mark file; do
  status=1
  if [[ $mark == '<' ]]; then
    echo "$file is public, but the case API no longer includes it: include it again, or users' cases may stop compiling" >&2
  else
    echo "$file has become part of the case API: remove the include, or add the header to runner/public_headers" >&2
  fi
done < <(diff <(grep -v '^#' runner/public_headers | LC_ALL=C sort) <(printf '%s\n' "${!reached[@]}" | LC_ALL=C sort) | grep '^[<>]')
exit "$status"

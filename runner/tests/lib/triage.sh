# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Set-up for the tests of `o2lab triage`. Source this file.

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
export O2LAB_ROOT=$repository

# expect NAME JQ_FILTER WANTED LOG…
expect() {
  local got
  got=$(lab triage --json "${@:4}" | jq -r "[$2] | join(\"; \")") || got="failed: $got"
  if [[ $got == "$3" ]]; then ok "$1"; else not_ok "$1" "wanted: $3" "got:    $got"; fi
}

# use_only_bugs ID…: few bugs load faster.
use_only_bugs() {
  O2LAB_ROOT=$tmp/root
  mkdir -p "$O2LAB_ROOT"/{cases/bugs,lab}
  ln -s "$repository/kernel-config" "$O2LAB_ROOT/"
  cp -r "${@/#/$repository/cases/bugs/}" "$O2LAB_ROOT/cases/bugs"
}

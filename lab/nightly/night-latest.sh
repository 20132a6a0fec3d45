#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The nights of a single host, one after another below results/nights/.
# Usage: night-latest.sh begin      a new night is wanted; one that is not over stays the one that goes on
#        night-latest.sh continue   runs the night that is wanted or was cut short; nothing to do: exit 0
#        night-latest.sh run        begin, then continue: make lab-nightly
# JOBS: labs side by side (2). Further variables: night.sh. PATTERNS: cases, default all. ARGS: of `o2lab run`.
set -euo pipefail

unset CDPATH
here=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")" && pwd)
# shellcheck source=lab/nightly/carry.sh
source "$here/carry.sh"
nights=${NIGHTS:-$here/../../results/nights}
mkdir -p "$nights"
nights=$(realpath "$nights")
export O2LAB=${O2LAB:-$here/../../build/o2lab}

# A night whose kernels, image or cases are others by now cannot go on: what it ran is merged, and it is over.
outdated_code=0
end_outdated() {
  local name code=0
  [[ -s $nights/wanted ]] || return 0
  name=$(<"$nights/wanted")
  [[ -s $nights/$name/plan.json ]] || return 0
  "$O2LAB" plan --check "$nights/$name/plan.json" || code=$?
  ((code == 1)) || return 0
  echo "night $name ends here"
  "$here/night.sh" merge "$nights/$name" || outdated_code=$?
  ((outdated_code == 0)) || echo "what it ran: exit $outdated_code"
  rm -f "$nights/wanted"
}

begin() {
  local name
  end_outdated
  # `wanted` names the night that is to run; it goes when that night is over.
  [[ ! -s $nights/wanted ]] || { echo "night $(<"$nights/wanted") is not over: it goes on"; return 0; }
  name=night-$(date -u +%Y%m%dT%H%M%SZ)
  echo "$name" >"$nights/wanted.new"
  mv "$nights/wanted.new" "$nights/wanted"
  echo "night $name begins"
}

go_on() {
  local name code=0
  end_outdated
  [[ -s $nights/wanted ]] || { echo 'no night is wanted'; return "$outdated_code"; }
  name=$(<"$nights/wanted")
  read -ra patterns <<<"${PATTERNS:-}"
  read -ra arguments <<<"${ARGS:-}"
  "$here/night.sh" plan "$nights/$name" 1 "${patterns[@]}"
  carry "$here/night.sh" all "$nights/$name" --jobs "${JOBS:-2}" "${arguments[@]}" || code=$?
  case $code in
    0 | 1 | 4) rm -f "$nights/wanted" ;;
    *) echo "night $name is not over (exit $code): the same command goes on with it" >&2 ;;
  esac
  return "$code"
}

case ${1:-} in
  begin) begin ;;
  continue) go_on ;;
  run) begin && go_on ;;
  *) echo 'usage: night-latest.sh begin|continue|run' >&2; exit 2 ;;
esac

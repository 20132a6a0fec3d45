#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Records an independent review of the current diffs of fixes in the file `reviews`.
set -euo pipefail
shopt -s nullglob inherit_errexit

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
for library in lib/{common,debian,series,fixes} check-fixes/record; do
  # shellcheck source=/dev/null
  . "$here/$library.sh"
done

if (($# < 2)) || [[ ! $1 =~ ^[^-:].*:.*[^[:space:]] || $1 == *$'\n'* ]]; then
  die 2 "usage: review.sh 'REVIEWER: FINDINGS' NUMBER...; the text is one line"
fi
load_fix_states
require_fix_numbers "${@:2}"
for number in "${@:2}"; do
  printf '%s %s %s %s\n' "$number" "${fix_hashes[$number]}" "$(date -u +%F)" "$1" | tee -a "$reviews_file"
done

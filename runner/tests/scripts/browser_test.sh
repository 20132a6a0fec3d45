#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Regenerates the HTML reports of recorded runs, and checks their layout in headless Chromium at 400, 1280 and 1920 px, with and
# without scripts. Needs no VM; `make browser` installs Chromium.
# Usage: browser_test.sh [--optional]    --optional: skip the test if Chromium does not work here
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/release_lib.sh
source "$(dirname "$0")/../lib/release_lib.sh"
# shellcheck source=runner/tests/lib/browser_lib.sh
source "$(dirname "$0")/../lib/browser_lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
error=$(browser_error)
if [[ -n $error ]]; then
  if [[ ${1:-} == --optional ]]; then skip 'layout of the HTML report' "$error"; else not_ok 'Chromium works' "$error"; fi
  summary
  exit
fi
release=be58cc3
export O2LAB_ROOT=$tmp/tree
unpack_checkout "$O2LAB_ROOT"
cd "$O2LAB_ROOT"
tar -xf "$repository/runner/testdata/report/fence-late.tar.xz" -C runs

pages=()
for run in runs/{fence-late,passed,known,try} night/merged/latest; do
  lab report "$run" >"$tmp/out" 2>&1 || true # the exit code is that of the run
  pages+=("$PWD/$run/index.html")
done
layout=$tmp/layout.json
measure_layout "${pages[@]}" >"$layout"

check 'each report loads in each window' test "$(jq -s length "$layout")" = $((6 * ${#pages[@]}))
check 'the scripts run without errors' test -z "$(grep -E 'Uncaught|Content Security Policy' "$tmp/browser.log")"
for width in 400 1280 1920; do
  check_layout "nothing is clipped at $width px" "$layout" "select(.width == $width) | .clipped == []"
done

fence='select(.path | contains("fence-late"))'
check_layout 'late fence: the key events are on the first screen' "$layout" "$fence | .timeline.labels_bottom < .height"
check_layout 'late fence: the whole timeline is on the first screen of a wide window' "$layout" \
  "$fence | select(.width > 400) | .timeline.bottom < .height"
for label in '[+]0.0 s drop' 'node3: quorum: fenc' '[+]103.3 s bound' 'node3 dies [0-9.]+ s too late'; do
  check_layout "late fence: the timeline has the label /$label/" "$layout" "$fence | any(.timeline.labels[]; test(\"$label\"))"
done
check_layout 'late fence: the timeline zooms' "$layout" "$fence | select(.scripts) | .timeline.zoom == 2"
check_layout 'try: the headline is the result' "$layout" 'select(.path | contains("/try/")) | .headline == "It breaks Script.NewName"'

"$repository/lab/docs/timeline-picture.sh" runs/fence-late >"$tmp/timeline.svg"
check 'lab/docs/timeline.svg is up to date (see timeline-picture.sh)' cmp -s "$tmp/timeline.svg" "$repository/lab/docs/timeline.svg"
summary

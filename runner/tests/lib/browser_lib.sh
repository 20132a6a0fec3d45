# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Helpers for tests that load HTML reports in headless Chromium. Source this file after lib.sh.
# shellcheck disable=SC2154 # repository and tmp are set by lib.sh

# dump_dom URL: prints the document after its scripts have run. Chromium's messages are in $tmp/browser.log.
dump_dom() {
  local options=(--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update
    --disable-sync --user-data-dir="$tmp/browser" --allow-file-access-from-files --virtual-time-budget=3000 --enable-logging=stderr)
  ((EUID != 0)) || options+=(--no-sandbox) # Chromium refuses to start as root with its sandbox
  timeout 240 chromium "${options[@]}" --dump-dom "$1" 2>"$tmp/browser.log"
}

# Prints why Chromium cannot load a page from $tmp, or nothing if it can. Its sandbox does not start in some containers, and a snap
# cannot read /tmp.
browser_error() {
  echo '<p>loaded</p>' >"$tmp/trivial.html"
  [[ $(dump_dom "file://$tmp/trivial.html") == *'<p>loaded</p>'* ]] ||
    echo "chromium cannot load $tmp/trivial.html: $(grep -m 1 -E 'FATAL|not found|No such' "$tmp/browser.log" || tail -n 1 "$tmp/browser.log")"
}

# measure_layout PAGE…: loads each page at several widths, with and without scripts, and prints what layout_probe.html measures.
measure_layout() {
  dump_dom "file://$repository/runner/tests/lib/layout_probe.html#$(jq -rn '$ARGS.positional | tojson | @uri' --args "$@")" |
    sed -n '/<pre id="result">/,/<\/pre>/{s/.*<pre id="result">//; s/<\/pre>.*//; p}' | sed 's/&lt;/</g; s/&gt;/>/g; s/&amp;/\&/g'
}

# check_layout NAME FILE JQ_CONDITION: checks the condition for each measurement of FILE, which must not be empty. The condition may
# begin with a select().
check_layout() {
  local wrong
  wrong=$(jq -sc "[.[] | {measured: ., ok: ($3)}] | if length == 0 then \"nothing was measured\" else .[] | select(.ok | not).measured end" "$2")
  if [[ -z $wrong ]]; then ok "$1"; else not_ok "$1" "$(head -n 3 <<<"$wrong")"; fi
}

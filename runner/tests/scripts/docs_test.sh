#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the README and the manual against the code: commands, links, and the completeness of the reference pages. Needs no VM.
# Usage: docs_test.sh [PAGE…]   With arguments, checks only the commands and links of these Markdown files.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
export O2LAB_ROOT=$repository LC_ALL=C.UTF-8
unset COLUMNS GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX
pages=()
for page; do pages+=("$(realpath --relative-to="$repository" "$page")"); done
cd "$repository"
# shellcheck source=runner/tests/lib/docs_lib.sh
source runner/tests/lib/docs_lib.sh

# check_silent NAME COMMAND…: passes if the command prints no problem.
check_silent() {
  local lines
  "${@:2}" >"$tmp/out"
  mapfile -t lines <"$tmp/out"
  if ((${#lines[@]} == 0)); then ok "$1"; else not_ok "$1" "${lines[@]}"; fi
}

# A program that ignored the variable would execute the commands of the pages.
if [[ -n $(O2LAB_PARSE_ONLY=1 lab list) ]]; then
  echo "$O2LAB ignores O2LAB_PARSE_ONLY: run make runner" >&2
  exit 2
fi

(($# > 0)) || mapfile -t pages < <(echo README.md && find "${source_dirs[@]}" -name '*.md' | sort)
for page in "${pages[@]}"; do check_silent "commands and links of $page" problems_of_page "$page"; done
if (($# > 0)); then
  summary
  exit
fi

# Each line that contains "wrong" must get a complaint, and no other line.
cat >"$tmp/sample.md" <<'PAGE'
# A `sample` page

[right](#a-sample-page), `[not a link](nowhere)`, `o2lab run --baseline`, `o2lab run --repeat N`, `run --suite DIR`, `make test`
[wrong](missing)
[wrong](#a-simple-page)
`o2lab run --repeat N --wrong`
`run --selection wrong`
`runner/tests/wrong.sh`
`base/wrong.h`
`Fencing.Wrong` is wrong

    build/o2lab run 'Fencing.*' --suite ~/missing -- 'ls --all |
      wc' >file 2>&1   # it's right
    build/o2lab wrong
    true | KERNEL_SRC=7.3 o2lab try - --wrong
    o2lab run --repeat wrong
    o2lab exec node1            # wrong without a command
    o2lab run Fencng            # wrong
    WRONG=1 o2lab run           # wrong
    fault wrong node1
    make wrong
    make lab-test WRONG=wrong
    make lab-test ARGS=--wrong
    kernel-config/build.sh --wrong

```sh
o2lab run --wrong \
  Fencing
```

```text
o2lab prints this
```
PAGE
problems_of_page "$tmp/sample.md" >"$tmp/out"
check 'each kind of mistake is detected' diff <(cut -d: -f2 "$tmp/out") <(grep -n wrong "$tmp/sample.md" | cut -d: -f1)

# A name is relative to the top directory, to the directory of the file, or to lab/. summary.md is a result file.
problems_of_pages_named_in_code() {
  local file line name base
  grep -rnoIE '[A-Za-z0-9_./-]+\.md\b(#[a-z0-9-]+)?' --exclude='*.md' --exclude='*.patch' --exclude='docs_*' Makefile "${source_dirs[@]}" |
    while IFS=: read -r file line name; do
      [[ $name != *summary.md ]] || continue
      name=${name#/usr/share/o2lab/}
      name=${name/#*\/lab\/docs\//lab/docs/}
      for base in Makefile "$file" lab/README.md; do
        [[ -n $(problems_of_link "$base" "$name") ]] || continue 2
      done
      echo "$file:$line: there is no page $name"
    done
}
check_silent 'pages that the code names exist' problems_of_pages_named_in_code

problems_of_table_of_pages() {
  for page in lab/docs/*.md; do
    [[ $page == */README.md ]] || grep -qF "](${page##*/})" lab/docs/README.md || echo "lab/docs/README.md has no link to $page"
  done
  for page in lab/docs/dev/*.md; do
    [[ $page == */contributing.md ]] || grep -qF "](${page##*/})" lab/docs/dev/contributing.md ||
      echo "lab/docs/dev/contributing.md has no link to $page"
  done
}
check_silent 'the indexes link to every page' problems_of_table_of_pages

check 'the table of tested.md follows from the stored results' lab/nightly/record.sh --check

pages_of_part() { sed -n "/^## $1/,/^## /s|^- \[[^]]*\](\([^)]*\)).*|lab/docs/\1|p" lab/docs/README.md; }
mapfile -t guide < <(pages_of_part Guide)
mapfile -t reference < <(pages_of_part Reference)
manual=(lab/docs/README.md "${guide[@]}" "${reference[@]}")
check 'each page for users is in the guide or in the reference, except the generated list of bugs' \
  diff <(printf '%s\n' lab/docs/*.md | sort) <(printf '%s\n' "${manual[@]}" lab/docs/bugs.md | sort)
check "the guide has at most 8 pages (it has ${#guide[@]})" test "${#guide[@]}" -le 8
check "the reference has at most 11 pages (it has ${#reference[@]})" test "${#reference[@]}" -le 11
words=$(cat "${guide[@]}" | wc -w)
check "the guide has at most 7,000 words (it has $words)" test "$words" -le 7000
words=$(cat "${guide[@]}" "${reference[@]}" | wc -w)
check "the guide and the reference have fewer than 24,000 words (they have $words)" test "$words" -lt 24000
words=$(wc -w <lab/docs/README.md)
check "the index with the glossary has at most 400 words (it has $words)" test "$words" -le 400
for page in "${guide[@]}"; do check "$page opens with an example and its output" grep -qx '```text' <(head -n 25 "$page"); done
readme_lines=$(wc -l <README.md)
check "README.md fits on two screens of 50 lines (it has $readme_lines)" test "$readme_lines" -le 100

# The parser accepts the earlier spellings, so the check of the commands does not find them.
old_spellings() {
  grep -nE -e '--(against|base|both|case|compare-unpatched|expected|known|time|selection nightly)([^a-z-]|$)|(--kernel |KERNEL=)stock' "$@" || true
}
check_silent 'the pages for users have no earlier spelling' old_spellings README.md "${manual[@]}"

# The records name the tool or the case that found a bug. Those that a review of the code found do not count.
found=$(lab repro --json | jq '[.[] | select(.bad.patches - (.good // .bad).patches == []) | .source
  | select(any(startswith("found")) and (any(test("review|reading")) | not))] | length')
claimed=$(tr '\n' ' ' <README.md | grep -oP 'has found more than \K[0-9]+')
check "README.md claims no more bugs than the records have ($found)" test "$found" -gt "$claimed"

# problems_of_list PAGE MINIMUM NAMES: the page must have each name in backquotes, optionally with arguments. MINIMUM detects a
# pattern that no longer finds the names in the code.
problems_of_list() {
  local name text
  text=$(<"lab/docs/$1")
  (($(wc -l <<<"$3") >= $2)) || echo "found fewer than $2 names in the code: correct the pattern in $0"
  while IFS= read -r name; do
    [[ $text == *\`"$name"[\`\ \(]* ]] || echo "lab/docs/$1 does not list \`$name\`"
  done <<<"$3"
}

# strings_in_function FILE REGEX: prints the string literals in the definition whose first line matches.
strings_in_function() { sed -n "/$2/,/^}/p" "runner/src/$1" | grep -oE '"[^"]*"' | tr -d '"'; }

list_topology_keys() {
  grep -oE '"(cluster|node|disk|heartbeat|o2net|dlm)\.[a-z_]+"' runner/src/caseapi/settings_table.cc | tr -d '"'
}

list_audits() {
  local name
  sed -nE 's/^ *\{\.name = ([^,]+),.*/\1/p' runner/src/judge/audits/audit_table.cc | while read -r name; do
    if [[ $name == k* ]]; then grep -rhE -A1 "\b$name =" runner/src/judge; else echo "$name"; fi | grep -m1 -oE '"[a-z0-9_]+"' || echo "$name"
  done | tr -d '"'
}

list_events() {
  tr -d '\n' <runner/src/base/event_types.h | grep -oE '\{event_source::k[A-Za-z]+, *"[^"]+' | sed -E 's/.*::k(.*), *"/\L\1\//'
}

check_list() { check_silent "$1 lists $2" problems_of_list "$1" "${@:3}"; }
check_list commands.md 'every command' 27 "o2lab ${o2lab_commands//$'\n'/$'\n'o2lab }"
check_list case-steps.md 'every fault' 25 "$fault_kinds"
check_list topologies.md 'every key' 27 "$(list_topology_keys)"
check_list topologies.md 'every topology' 15 "$(basename -s .toml lab/topologies/*.toml)"
check_list results.md 'every audit' 15 "$(list_audits)"
check_list results.md 'every cause of a death' 10 "$(strings_in_function judge/fence_oracle.cc 'name_of(Cause' | grep '^[a-z]')"
check_list dev/events.md 'every event' 90 "$(list_events)"
check_list case-requirements.md 'every option' 30 "$(sed -nE 's/^(inline )?CaseOption ([A-Za-z]+)\(.*/\2/p' runner/src/caseapi/case_spec.h)"
check_list case-requirements.md 'every setting' 14 "$(strings_in_function caseapi/settings_table.cc '& all_settings() {' | grep -xE '[A-Z][A-Za-z]+')"

# The examples run on nodes at night. Here they are only extracted, and the extraction is tested with a page that needs no nodes.
for page in getting-started writing-cases; do
  check "$page has examples for the nightly run" has_line "$(runner/tests/nodes/docs_examples.sh --list)" "$page"
done
for page in $(runner/tests/nodes/docs_examples.sh --list); do
  check "the examples of $page are valid bash" bash -n -c "$(runner/tests/nodes/docs_examples.sh --print "$page" || echo ')')"
done
run_examples() { # CODE-OF-THE-SCRIPT
  # shellcheck disable=SC2016 # Markdown
  printf '%s\n' '<!-- file: script -->' '```bash' "exit $1" '```' '    false' '<!-- run: exit 3 -->' '' '    true' '    bash script' 'text' \
    '<!-- run -->' '```sh' 'echo "$HOME" >last' '```' >"$tmp/examples.md"
  runner/tests/nodes/docs_examples.sh --print "$tmp/examples.md" | env -C "$tmp" bash >"$tmp/out" || true
}
run_examples 3
check 'examples: the marked blocks run' test "$(<"$tmp/last")" = "$HOME"
run_examples 0
check 'examples: a wrong exit code fails the block' test "$(tail -n 1 "$tmp/out")" = "not ok $tmp/examples.md:6"

summary

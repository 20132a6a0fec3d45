#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Stores the last result of each item of a nightly directory in lab/nightly/tested/, and writes the table of lab/docs/dev/tested.md
# from those files. An item that has not run keeps its stored result, so several nights and hosts add up.
# Usage: record.sh DIRECTORY [PREFIX]    PREFIX starts the names of another table's configurations, such as schedule-
#        record.sh --check               exit with 1 if the table differs from the stored results
set -euo pipefail
export LC_ALL=C

store=$(dirname "$0")/tested page=$(dirname "$0")/../docs/dev/tested.md

die() {
  printf 'record.sh: %s\n' "$1" >&2
  exit 2
}

# record_configuration MATRIX NAME FILE
record_configuration() {
  local text
  text=$(jq -r --arg name "$2" --rawfile old <(grep -sv '^#' "$3") '
    ($old | [splits("\n") | select(. != "") | split("\t") | {key: .[0], value: .[1]}] | from_entries) as $stored
    | .configurations[$name] | select(any(.cells[]; .result))
    | "# SPDX-License-Identifier: GPL-2.0-or-later", "# kernel\t\(.kernel)", "# items\t\(.cells | length)",
      (.cells | to_entries[] | [.key, .value.result // $stored[.key]] | select(.[1]) | @tsv)' "$1")
  if [[ -n $text ]]; then printf '%s\n' "$text" >"$3"; fi
}

print_rows() {
  local file
  for file in "$store"/*.tsv; do
    awk -F'\t' -v name="$(basename "$file" .tsv)" '
      /^#/ { header[$1] = $2; next }
      { count[$2]++; total++ }
      END {
        printf "| `%s` | %s | %d | %d | %d | %d | %d |\n", name, header["# kernel"], count["pass"], count["known"], count["skip"],
          count["fail"] + count["error"], header["# items"] - total
      }' "$file"
  done
}

print_page() {
  ROWS=$(print_rows) awk '
    in_table && /^\|/ { next }
    { in_table = 0; print }
    /^\| configuration \|/ { getline; print; print ENVIRON["ROWS"]; in_table = 1 }' "$page"
}

if [[ $* == --check ]]; then exec diff -u "$page" <(print_page); fi
(($# == 1 || $# == 2)) || die 'usage: record.sh DIRECTORY [PREFIX] | --check'
names=$(jq -er '.configurations | keys[]' "$1/matrix.json" 2>/dev/null) || die "$1: no readable matrix.json: give the --dir of o2lab nightly"
mkdir -p "$store"
for name in $names; do record_configuration "$1/matrix.json" "$name" "$store/${2:-}$name.tsv"; done
text=$(print_page)
printf '%s\n' "$text" >"$page"
print_rows

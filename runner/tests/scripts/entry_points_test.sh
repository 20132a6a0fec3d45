#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests that cases/entry-points.tsv names only checks that exist, and that it has each entry point of fs/ocfs2 in Debian's Linux
# 6.12, if that source is in the cache. Also tests that the call scripts name only bugs that exist. Needs no VM.
set -euo pipefail
export LC_ALL=C

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
export O2LAB_ROOT=$repository

rows() { grep -v '^#' "$repository/cases/entry-points.tsv"; }
# check_empty NAME: passes if the standard input is empty.
check_empty() {
  local lines
  mapfile -t lines
  if ((${#lines[@]})); then not_ok "$1" "${lines[@]}"; else ok "$1"; fi
}

# Prints "TABLE MEMBER" for each operation, ioctl and mount option in the directory fs/ocfs2.
entry_points_in() {
  awk '
    /^(static )?(const )?struct [a-z_]+ [a-z0-9_]+ = *\{/ {
      for (i = 1; $i != "struct"; i++) continue
      table = $(i + 1) ~ /_operations(_struct)?$|^(file_system_type|quota_format_ops|sysfs_ops)$/ ? $(i + 1) : ""
      if (table ~ /^(seq|qtree_fmt)_/) table = ""
      if (table != "" && FILENAME ~ /dlmfs/) table = "dlmfs_" table
      if ($(i + 1) == "xattr_handler" && split($(i + 2), part, "_")) print "xattr_handler", part[3]
    }
    /^}/ { table = "" }
    table != "" && match($0, /^\t\.[A-Za-z_]+/) {
      member = substr($0, 3, RLENGTH - 2)
      if (member !~ /^(owner|name|next|.*flags)$/) print table, member
    }
    FILENAME ~ /\/ioctl.c$/ && /^\tcase (OCFS2_IOC_|FI|FS_IOC_)/ { print "ioctl", substr($2, 1, length($2) - 1) }
    /^\t\{Opt_[a-z0-9_]+, ["O]/ {
      option = $2
      gsub(/["},]|=%./, "", option)
      if (sub(/^OCFS2_HB_/, "", option)) option = "heartbeat=" tolower(option)
      print "option", option
    }
  ' "$1"/*.c "$1"/dlmfs/*.c | sort -u
}

check_empty 'each row has a table, members and checks' < <(rows | awk -F '\t' 'NF != 3 || $3 == ""')
rows | cut -f3 | grep -v '^none: ' | tr ' ' '\n' | sort -u >"$tmp/checks"
lab list --selection all --json | jq -r '.[].name | sub("/.*"; "")' | sort -u >"$tmp/cases"
check_empty 'each case of the table exists' < <(grep -v '^fuzz:' "$tmp/checks" | comm -23 - "$tmp/cases")
check_empty 'each operation of the table exists' < <(sed -n 's/^fuzz://p' "$tmp/checks" | while read -r name; do
  grep -qF ", \"$name\", " "$repository/runner/src/fuzz/operation.cc" || echo "$name"
done)
check_empty 'each bug of the call scripts exists' < <(grep -hvE '^ *#' "$repository"/cases/fs/calls/*.calls | sed -E 's/\[[!a-z0-9-]+\] //g' |
  awk '$1 == "unless" || ($1 == "for" && $2 == "bug") || continues {
    continues = $NF == "|"
    for (i = 1; i <= NF; i++) if (($1 == "unless" && i == 2) || ($1 == "for" && $(i - 1) == "in") || $(i - 1) == "|" || ($i ~ /-/ && i == 1)) print $i
  }' | grep -v '^[-$]' | sort -u | comm -23 - <(ls "$repository/cases/bugs"))

sources=("${XDG_CACHE_HOME:-$HOME/.cache}"/o2lab/kernel/src/debian-6.12.*-ocfs2/fs/ocfs2)
if [[ -d ${sources[-1]} ]]; then
  rows | awk -F '\t' '{ for (i = split($2, members, " "); i > 0; i--) print $1, members[i] }' | sort >"$tmp/listed"
  check_empty 'the table has each entry point of the source once' < <(entry_points_in "${sources[-1]}" | diff - "$tmp/listed" | grep '^[<>]')
else
  skip 'the table has each entry point of the source once' 'no source: run make kernel'
fi

summary

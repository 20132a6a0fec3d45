# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests with large patches and long series. Sourced by test.sh, after mail.sh. The limits apply to the CPU time and memory of each
# process, so a busy host does not matter. They are far above the needs of linear code, and far below those of quadratic code.

run_with_limits() { # CPU_SECONDS MIB COMMAND...
  code=0
  out=$(ulimit -t "$1" -d $(($2 * 1024)) && env -u SERIES -u KERNEL -u KERNEL_SRC HOME="$repo/home" XDG_CACHE_HOME="$repo/cache" "${@:3}" 2>&1) || code=$?
}

large_hunk() { # LINES
  printf -- '--- /dev/null\n+++ b/fs/ocfs2/table.c\n@@ -0,0 +1,%d @@\n' "$1"
  seq -f '+	0x%08.0f, /* one entry of a table */' "$1"
}

test_large_hunk() {
  new_repo large_hunk
  large_hunk 500000 >"$repo/large.diff"
  { mail_head '[PATCH] ocfs2: a table' 1 && cat "$repo/large.diff"; } >"$repo/large.eml"
  # The hunk has 20 MB.
  run_with_limits 20 16 "$repo/kernel-config/mail.sh" --into "$repo/read" "$repo/large.eml"
  expect_code 0
  series_dir=$out
  expect_same checksum "$(series_diffs | sha256sum)" "$(sha256sum <"$repo/large.diff")"
  # patch(1) and diff(1) keep the file in memory.
  run_with_limits 20 256 "$repo/kernel-config/try.sh" apply "$tree" "$repo/try" "$series_dir"
  expect_code 0
  expect_same 'added lines' "$(grep -c 'one entry' "$repo/try/changes.diff")" 500000
}

# long_series PARTS: each part creates a file of its own, and replies to the part before it.
long_series() {
  local part
  for ((part = 1; part <= $1; part++)); do
    mail_head "[PATCH $part/$1] ocfs2: part $part" "id$part" "In-Reply-To: <id$((part - 1))>"
    printf -- '---\n--- /dev/null\n+++ b/fs/ocfs2/part%d.c\n@@ -0,0 +1 @@\n+int part%d;\n\n' "$part" "$part"
  done
}

# Uses four times as many mails as mail.sh allows. At this size, comparing all pairs of mails would take minutes.
test_long_series() {
  new_repo long_series
  local part mail=$repo/kernel-config/mail
  for ((part = 1; part <= 4000; part++)); do
    printf '%s\n' "number: $part" "id: id$part" 'references: cover' 'has_diff: true' "Subject: [PATCH $part/4000] ocfs2: part $part" ''
  done >"$repo/records"
  run_with_limits 60 512 jq -Rs -L "$mail" -f "$mail/choose.jq" "$repo/records"
  expect_code 0
  expect_same series "$(jq -c '[.missing, (.patches | length), .patches[-1].title]' <<<"$out")" '["",4000,"ocfs2: part 4000"]'
}

test_try_compares_only_the_files_of_each_patch() {
  new_repo try_compares_only_the_files_of_each_patch
  read_mails - < <(long_series 20)
  mkdir "$repo/bin"
  printf '#!/bin/sh\necho >>"%s"\nexec %s "$@"\n' "$repo/calls" "$(command -v diff)" >"$repo/bin/diff"
  chmod +x "$repo/bin/diff"
  PATH=$repo/bin:$PATH try_sh apply "$series_dir"
  expect_code 0
  expect_same 'calls of diff' "$(wc -l <"$repo/calls")" 40
}

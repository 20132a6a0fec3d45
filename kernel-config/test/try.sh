# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of how try.sh applies a posted series to a base. Sourced by test.sh, after mail.sh.

try_sh() { # COMMAND ARGUMENT: runs try.sh with the fake tree as its base
  code=0
  out=$(env -u SERIES -u KERNEL -u KERNEL_SRC HOME="$repo/home" XDG_CACHE_HOME="$repo/cache" \
    "$repo/kernel-config/try.sh" "$1" "$tree" "$repo/my try" "$2" 2>&1) || code=$?
}

expect_fit() { # JQ_FIELDS EXPECTED DIFF...
  local diff files=()
  for diff in "${@:3}"; do
    files+=("$repo/${#files[@]}.diff")
    printf '%s\n' "$diff" >"${files[-1]}"
  done
  read_mails "${files[@]}"
  try_sh apply "$series_dir"
  expect_same "$1" "$(jq -r "[$1] | map(tostring) | join(\" \")" "$repo/my try/applied.json")" "$2"
}

revert_of() { diff_of "$1" | sed -E '/^-\//{s/^-/+/;h;d}; /^\+\//{s/^\+/-/;G}'; }

test_try_reports_how_a_series_applies() {
  new_repo try_fits
  local how='.outcome, .offset, .fuzz, .loose_blanks'
  expect_fit "$how, .made_for" 'applies 2 0 false super.c (abc1234)' "$(diff_of 5 | sed -e 's/-4,3 +4,3/-6,3 +6,3/' -e '1a index abc1234..def5678 100644')"
  expect_fit "$how" 'applies 0 1 false' "$(diff_of 5 | sed 's/line 4/other/')"
  expect_fit "$how" 'applies 0 0 true' "$(diff_of 5 | sed 's,// ,//    ,')"
  expect_fit '.outcome, .patch, .reason' 'fails 2 fs/ocfs2/super.c hunk 1 (@@ -14,3 +14,3 @@) failed at line 14' "$(diff_of 5)" "$(diff_of 15 | sed 's/line 15/x/')"
  expect_fit '.outcome, .outside' 'needs_whole ["kernel/core.c"]' "$(diff_of 5 | sed 's,fs/ocfs2/super,kernel/core,g')"
  local text
  text=$(diff_of 9 | sed 's,fs/ocfs2/super.c,Documentation/x.rst,g')
  expect_fit .outcome no_change "$text"
  expect_fit '.outcome, .left_out' 'applies ["Documentation/x.rst"]' "$text"$'\n'"$(diff_of 5 | sed 's/line 4/other/')" "$text" "$(diff_of 15)"
  try_sh build 2
  expect_code 0
  expect_same 'the first two' "$(jq -c '[.patches[].name]' "$repo/build/kernel/${out##*: }/build.json")" '["0001-0.diff"]'
}

test_try_follows_files_through_a_series() {
  new_repo try_follows_files_through_a_series
  local create=$'--- /dev/null\n+++ b/fs/ocfs2/sub/new.c\n@@ -0,0 +1 @@\n+int one;' remove=$'--- a/fs/ocfs2/moved.c\n+++ /dev/null\n@@ -1 +0,0 @@\n-int one;'
  local rename=$'diff --git a/fs/ocfs2/sub/new.c b/fs/ocfs2/moved.c\nsimilarity index 100%\nrename from fs/ocfs2/sub/new.c\nrename to fs/ocfs2/moved.c'
  expect_fit .outcome applies "$create" "$(diff_of 5)" "$rename"
  expect_same 'changed files' "$(grep '^+++' "$repo/my try/changes.diff" | xargs)" '+++ b/fs/ocfs2/moved.c +++ b/fs/ocfs2/super.c'
  expect_fit .outcome no_change "$create" "$rename" "$remove"
}

test_try_builds_other_forms_of_the_base() {
  new_repo try_other_forms
  expect_fit .outcome applies "$(diff_of 5)"
  try_sh build modules
  expect_same 'files of the patch without effect' "$(jq -c .changed_files "$repo/build/kernel/${out##*: }/build.json")" '["fs/ocfs2/o2lab-unused"]'
  FLAVOUR=debug try_sh build 1
  expect_same 'flavour and files' "$(jq -c '[.flavour, .changed_files]' "$repo/build/kernel/${out##*: }/build.json")" '["debug",["fs/ocfs2/super.c"]]'
}

test_try_announces_a_full_build() {
  new_repo try_announces_a_whole_kernel
  expect_fit .outcome applies "$(diff_of 5)"
  JOBS=2 try_sh build 0
  expect_output 'compiling a whole kernel, once: 1 to 2 minutes with 2 CPUs'
  try_sh build 0
  expect_same 'announcements once it is built' "$(count_of 'compiling a whole kernel')" 0
}

expect_only_unpatched_build() { # SCRIPT ARGUMENT...
  three_patches
  code=0
  out=$(env -u SERIES -u KERNEL KERNEL_SRC="$tree" HOME="$repo/home" XDG_CACHE_HOME="$repo/cache" "$repo/kernel-config/$1" "${@:2}" 2>&1) || code=$?
  expect_code 0
  expect_same "patches of each build of $1" "$(jq -c .patches "$repo"/cache/o2lab/kernel/lab-*/build.json)" '[]'
}

test_try_builds_no_patched_kernel_for_an_unpatched_base() {
  new_repo try_unpatched_base
  expect_only_unpatched_build try.sh build lab@none "$repo/try" 0
  new_repo unpatched_variant
  expect_only_unpatched_build variant.sh lab@none
}

test_variant_finds_a_planted_defect_in_a_folder() {
  new_repo planted_in_folder
  three_patches
  mkdir -p "$repo/kernel-config/planted/former"
  diff_of 28 >"$repo/kernel-config/planted/former/late-reply.patch"
  local variant
  for variant in none-former-late-reply:1 former-late-reply:4; do
    code=0
    out=$(env -u SERIES -u KERNEL KERNEL_SRC="$tree" HOME="$repo/home" XDG_CACHE_HOME="$repo/cache" \
      "$repo/kernel-config/variant.sh" "lab@${variant%:*}" 2>&1) || code=$?
    expect_code 0
    expect_same "the number of patches of ${variant%:*}, and the last" \
      "$(jq -r '.patches | "\(length) \(last.name)"' "$repo/build/kernel/lab@${variant%:*}/build.json")" "${variant#*:} late-reply.patch"
  done
}

test_try_never_skips_a_single_applied_patch() {
  new_repo try_series_as_one
  # A revert that is already applied must not be skipped: the next patch would then apply, and give a different result.
  expect_fit '.outcome, .patch, .reason' 'fails 1 it is in this source already' "$(revert_of 5)" "$(diff_of 5)"
  diff_of 5 | patch -s -p1 -d "$tree"
  expect_fit .outcome no_change "$(revert_of 5)" "$(diff_of 5)"
  expect_fit '.outcome, .patch' 'fails 2' "$(diff_of 15)" "$(diff_of 5)"
  diff_of 15 | patch -s -p1 -d "$tree"
  expect_fit .outcome in_already "$(diff_of 15)" "$(diff_of 5)"
}

test_try_builds_both_kernels_with_the_fixes_that_fit_the_patch() {
  new_repo try_with_fixes
  two_fixes
  expect_fit .outcome applies "$(diff_of 12)"
  try_sh build_with_fixes 1
  expect_patches "${out##*: }" '01-a 0001-0.diff'
  LEAVE_OUT=02 try_sh build_with_fixes 0
  expect_patches "${out##*: }" 01-a
  BASE_FLAVOUR=debug KERNEL_SRC=$tree SERIES=none FIXES=usable HOME=$repo/home XDG_CACHE_HOME=$repo/cache \
    "$repo/kernel-config/try.sh" build mine+fixes+lockdep "$repo/my try" 0 >/dev/null
  expect_patches mine+fixes+lockdep '01-a 02-b'
  expect_same flavour "$(jq -r .flavour "$repo/build/kernel/mine+fixes+lockdep/build.json")" debug
}

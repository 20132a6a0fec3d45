# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of the selection of fixes that are applied before the series. Sourced by test.sh.

add_fix() { # NAME LINE [ATTRIBUTES]
  edited_copy
  sed -i "s/line $2\$/line $2 fixed/" "$(edited_super_c)"
  add_patch "$1"
  sed -i '$d' "$repo/kernel-config/patches/series"
  mkdir -p "$repo/kernel-config/fixes"
  mv "$repo/kernel-config/patches/$1" "$repo/kernel-config/fixes/"
  printf '%s %s\n' "$1" "${3:-}" >>"$repo/kernel-config/fixes/series"
}

two_fixes() { # [ATTRIBUTES of the second fix]
  patch_line_twenty
  add_fix 01-a.patch 5
  add_fix 02-b.patch 12 "${1:-}"
}

expect_patches() { # LINK NAMES
  expect_code 0
  expect_same "patches of $1" "$(jq -r '[.patches[].name | rtrimstr(".patch")] | join(" ")' "$repo/build/kernel/$1/build.json")" "$2"
}

test_old_number_omits_all_parts_of_a_fix() {
  new_repo old_number_omits_all_parts_of_a_fix
  two_fixes omitted_with=01
  add_fix 03-c.patch 30 omitted_with=01
  add_fix 04-d.patch 38 'omitted_with=01 since=6.12'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x WITHOUT=01
  expect_patches x 0001-twenty
  expect_same 'omitted fixes' "$(jq -c .without "$repo/build/kernel/x/build.json")" '["01","02","03"]'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x WITHOUT='01 03'
  expect_patches x '02-b 0001-twenty'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x WITHOUT=01 WITHOUT_EXACTLY=yes
  expect_patches x '02-b 03-c 0001-twenty'
}

test_fixes_come_first() {
  new_repo fixes_come_first
  two_fixes
  add_fix 03-c.patch 30 since=6.12
  run KERNEL_SRC="$tree"
  expect_patches lab '01-a 02-b 0001-twenty'
  run KERNEL_SRC="$tree" FIXES=none
  expect_patches lab 0001-twenty
  run KERNEL_SRC="$tree" SERIES=none
  expect_patches lab ''
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x SERIES_END=none
  expect_patches x ''
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x SERIES_END=fixes PATCHES="$repo/kernel-config/fixes/01-a.patch"
  expect_patches x '01-a 02-b'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x WITHOUT=01
  expect_patches x '02-b 0001-twenty'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x WITHOUT=0001
  expect_code 2
  expect_output 'WITHOUT=0001: no such fix is applied to Linux 6.1.9'
  run_mode --patches KERNEL_SRC="$tree"
  expect_same 'parts' "$(cut -f1 <<<"$out" | paste -sd' ')" 'fixes fixes 0001'
  run KERNEL_SRC="$tree" FIXES=some
  expect_code 2
}

test_sets_select_fixes() {
  new_repo sets_select_fixes
  two_fixes set=full
  add_fix 03-c.patch 30 'set=core # a comment'
  run KERNEL_SRC="$tree" FIXES=core
  expect_patches lab '03-c 0001-twenty'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x SERIES_END=full
  expect_patches x '02-b 03-c 0001-twenty'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x SERIES_END=core SERIES=none
  expect_code 2
  add_fix 04-d.patch 38 set=some
  run KERNEL_SRC="$tree"
  expect_code 2
  expect_output '04-d.patch: invalid option set=some'
}

test_fixes_in_prefixes() {
  new_repo fixes_in_prefixes
  two_fixes
  local json=$repo/build/kernel/lab-prefixes/prefixes.json
  run_mode --prefixes KERNEL_SRC="$tree"
  expect_same 'patches of each prefix' "$(jq -c '[.prefixes[].patches | length]' "$json")" '[0,3]'
  echo '# every prefix has the fixes' >>"$repo/kernel-config/patches/series"
  run_mode --prefixes KERNEL_SRC="$tree"
  expect_same 'patches of each prefix' "$(jq -c '[.prefixes[].patches | length]' "$json")" '[2,1]'
}

test_unusable_fixes_are_left_out_for_a_user_tree() {
  new_repo fixes_and_an_own_tree
  two_fixes needs=01
  add_fix 03-c.patch 30 uses=fixed
  sed -i 's/line 5$/line 5 fixed/' "$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree"
  expect_patches lab '02-b 03-c 0001-twenty'
  expect_output 'left out: fixes 01: already in this source'
  sed -i 's/line 5 fixed$/line five/' "$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree"
  expect_patches lab 0001-twenty
  expect_output 'fixes 01: does not apply to this source'
  expect_output 'fixes 02: depends on another fix that is left out'
  expect_output 'fixes 03: this source has no fixed'
}

test_user_series_has_priority_over_conflicting_fixes() {
  new_repo fixes_give_way
  two_fixes
  cp "$repo/kernel-config/fixes/02-b.patch" "$repo/mine.patch"
  echo mine.patch >"$repo/series"
  run KERNEL_SRC="$tree" SERIES="$repo/series"
  expect_patches lab '01-a mine'
  expect_output 'left out: fixes 02: the series does not apply on top'
  echo kernel-config/fixes/01-a.patch >"$repo/series"
  run KERNEL_SRC="$tree" SERIES="$repo/series"
  expect_patches lab 01-a
}

test_a_newer_package_has_a_fix() {
  new_repo newer_package_has_a_fix
  two_fixes
  sed -i 's/line 5$/line 5 fixed/' "$tree/fs/ocfs2/super.c"
  run_with_debian_version 6.1.2-1
  expect_patches lab '02-b 0001-twenty'
  expect_output 'the recorded version 6.1.1-1 cannot be fetched'
}

test_a_newer_package_has_a_fix_and_its_successor() {
  new_repo newer_package_has_two_fixes
  patch_line_twenty
  add_fix 01-a.patch 5
  sed -i 's/line 5$/line 5 fixed/' "$tree/fs/ocfs2/super.c"
  add_fix 02-b.patch '5 fixed'
  sed -i 's/line 5 fixed$/& fixed/' "$tree/fs/ocfs2/super.c"
  add_fix 03-c.patch 30 needs=01
  run_with_debian_version 6.1.2-1
  expect_patches lab '03-c 0001-twenty'
  expect_output 'left out: fixes 01 02: already in this source'
}

test_build_records_the_fixes_that_its_source_contains() {
  new_repo present_fixes
  two_fixes
  present() { jq -c .present_fixes "$repo/build/kernel/lab/build.json"; }
  patch -s -p1 -d "$tree" -i "$repo/kernel-config/fixes/02-b.patch"
  run KERNEL_SRC="$tree"
  expect_same 'the fixes in the source of a patched build' "$(present)" '["02"]'
  sed -i -E 's/line (3|10)$/& edited/' "$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree" SERIES=none
  expect_same 'the fixes after their context has changed' "$(present)" '["02"]'
  expect_same 'the missing fixes' "$(jq -c .missing_fixes "$repo/build/kernel/lab/build.json")" '["01"]'
}

test_build_records_the_origin_of_each_patch() {
  new_repo origin_of_each_patch
  two_fixes
  mkdir "$repo/kernel-config/planted"
  diff_of 28 >"$repo/kernel-config/planted/late.patch"
  diff_of 35 >"$repo/mine.patch"
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x WITHOUT=01 PATCHES="$repo/kernel-config/planted/late.patch $repo/mine.patch"
  expect_code 0
  expect_same 'origins' "$(jq -c '[.patches[].origin], .without' "$repo/build/kernel/x/build.json" | paste -sd' ')" \
    '["fixes","membership","planted","other"] ["01"]'
  run KERNEL_SRC="$tree"
  expect_same 'left out of the whole series' "$(jq -c .without "$repo/build/kernel/lab/build.json")" '[]'
}

left_out_of() { jq -r '[.left_out_fixes[].number] | join(" ")' "$repo/build/kernel/$1/build.json"; } # LINK

test_a_conflict_drops_only_that_fix_and_those_that_need_it() {
  new_repo conflict_drops_one_fix
  two_fixes
  add_fix 03-c.patch 30 needs=02
  add_fix 04-d.patch 38
  diff_of 12 >"$repo/mine.patch"
  echo mine.patch >"$repo/series"
  run KERNEL_SRC="$tree" SERIES="$repo/series" FIXES=usable
  expect_patches lab '01-a 04-d mine'
  expect_same 'left out' "$(left_out_of lab)" '02 03'
  # This series also needs the first fix.
  sed 's/line 5 fixed$/& again/; s/line 5$/& fixed/' "$repo/kernel-config/fixes/01-a.patch" >"$repo/next.patch"
  echo next.patch >>"$repo/series"
  run KERNEL_SRC="$tree" SERIES="$repo/series"
  expect_patches lab '01-a 04-d mine next'
}

test_usable_fixes_need_no_series_and_take_any_variant() {
  new_repo usable_fixes
  two_fixes
  add_fix 03-c.patch 30 needs=02
  mkdir "$repo/kernel-config/fixes/6.1"
  sed 's/line 11$/other/' "$repo/kernel-config/fixes/02-b.patch" >"$repo/kernel-config/fixes/6.1/02-b.patch"
  run KERNEL_SRC="$tree"
  expect_patches lab '01-a 0001-twenty'
  run KERNEL_SRC="$tree" SERIES=none FIXES=usable
  expect_patches lab '01-a 02-b 03-c'
  run KERNEL_SRC="$tree" SERIES=none FIXES=usable LEAVE_OUT='02 77'
  expect_patches lab 01-a
  expect_same 'left out' "$(left_out_of lab)" '02 03'
  patch -s -p1 -d "$tree" -i "$repo/kernel-config/fixes/02-b.patch"
  run KERNEL_SRC="$tree" SERIES=none FIXES=usable
  expect_patches lab '01-a 03-c'
  expect_same 'left out although the source has the fix' "$(left_out_of lab)" ''
}

test_a_compile_error_drops_only_that_fix_and_those_that_need_it() {
  new_repo compile_error_drops_one_fix
  two_fixes
  add_fix 03-c.patch 26 needs=02
  add_fix 04-d.patch 32
  add_fix 05-e.patch 38
  # The error of the first of these is in a line that no fix touches.
  sed -i 's,^+// line 12 fixed,+static int ocfs2_super;,' "$repo/kernel-config/fixes/02-b.patch"
  sed -i 's,^+// line 38 fixed,+no C,' "$repo/kernel-config/fixes/05-e.patch"
  run KERNEL_SRC="$tree"
  expect_code 4
  run KERNEL_SRC="$tree" FIXES=usable
  expect_patches lab '01-a 04-d 0001-twenty'
  expect_same 'left out' "$(left_out_of lab)" '02 03 05'
  expect_output 'left out: fixes 02: does not compile: fs/ocfs2/super.c:41:'
  run KERNEL_SRC="$tree" FIXES=usable
  expect_same 'searches of the next build' "$(count_of searching)" 0
  echo 'no C either' >>"$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree" FIXES=usable
  expect_code 4
  expect_same 'fixes that are blamed for an error of the source' "$(count_of 'starts again')" 0
}

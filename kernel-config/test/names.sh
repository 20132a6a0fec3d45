# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of the kernel name debian, and of the messages about a build's patches. Sourced by test.sh, after fixes.sh and try.sh.

# fake_stock: makes the fake tree Debian's Linux 6.1. There is no binary package, so the flavour stock is compiled like lab.
fake_stock() {
  run_with_debian_version 6.1.1-1
  cat >>"$repo/kernel-config/lib/stock.sh" <<'TEXT'
stock_build() {
  local -A Fake=()
  copy_record "$1" Fake
  Fake[fragments]=$here/fragments/base.config
  source_prepare "${Fake[source]}" lab "${Fake[work]}"
  series_apply "${Fake[series]}" "${Fake[source]}" "${Fake[work]}"
  generate_config Fake
  compile_kernel_and_modules Fake
  write_kernel_dir Fake "$2"
}
TEXT
}

test_patched_is_the_flavour_stock_and_the_default_again() {
  new_repo patched_is_stock
  two_fixes
  fake_stock
  run KERNEL_SRC="$tree" SERIES=none
  expect_output 'now use lab instead of patched'
  run KERNEL=patched KERNEL_SRC=6.1
  expect_output 'now use patched instead of lab'
  expect_output 'kernel patched: result'
  expect_output 'kernel: patched is ready'
  expect_patches stock '01-a 02-b 0001-twenty'
  run_mode --prefixes KERNEL=debian-5.10
  expect_code 2
  expect_output "debian-5.10: patches can be applied only to Debian's Linux 6.12 6.1"
}

test_minimal_build_defers_gfs2_only_for_fixes() {
  new_repo minimal_build
  echo 'int gfs2;' >"$tree/fs/gfs2/main.c"
  two_fixes
  edited_copy
  echo 'int fixed;' >>"$repo/new/fs/gfs2/main.c"
  add_patch 03-gfs2.patch
  fake_stock
  local json=$repo/build/kernel/stock/build.json
  run KERNEL=stock KERNEL_SRC=6.1 O2LAB_MINIMAL=yes
  expect_same 'deferred for a patch of the series' "$(jq -c .deferred "$json")" null
  sed -i '$d' "$repo/kernel-config/patches/series"
  mv "$repo"/kernel-config/{patches,fixes}/03-gfs2.patch
  echo 03-gfs2.patch >>"$repo/kernel-config/fixes/series"
  run KERNEL=stock KERNEL_SRC=6.1 O2LAB_MINIMAL=yes
  expect_same 'deferred for a fix' "$(jq -c .deferred "$json")" '["fs/gfs2"]'
  cp -r "$repo/kernel-config/patches" "$repo/copy"
  run KERNEL=stock KERNEL_SRC=6.1 O2LAB_MINIMAL=yes SERIES="$repo/copy/series"
  expect_same 'deferred and series for a copy of the series' "$(jq -r '"\(.deferred[]) \(.series)"' "$json")" "fs/gfs2 $repo/copy/series"
  run KERNEL=stock KERNEL_SRC=6.1
  run KERNEL=stock KERNEL_SRC=6.1 O2LAB_MINIMAL=yes
  expect_same 'deferred after a complete build' "$(jq -c .deferred "$json")" null
}

test_build_lists_the_files_of_the_users_patches() {
  new_repo changed_files
  two_fixes
  fake_stock
  local json=$repo/build/kernel/stock/build.json
  run KERNEL=stock KERNEL_SRC=6.1
  expect_same "changed files with the lab's patches" "$(jq -c .changed_files "$json")" '[]'
  diff_of 35 >"$repo/mine.patch"
  run KERNEL=stock KERNEL_SRC=6.1 SERIES="$repo/mine.patch"
  expect_same 'changed files' "$(jq -r '.changed_files[]' "$json")" "$(sed -nE 's,^\+\+\+ b/(\S+).*,\1,p' "$repo/mine.patch")"
}

test_debian_as_the_base_of_a_series() {
  new_repo debian_as_base
  two_fixes
  fake_stock
  diff_of 35 >"$repo/mine.patch"
  echo mine.patch >"$repo/series"
  run_mode --prefixes KERNEL=debian-6.1 SERIES="$repo/series"
  expect_patches debian-6.1-prefixes mine
  run_mode --modules KERNEL=debian-6.1 KERNEL_LINK=x PATCHES="$repo/mine.patch"
  expect_patches x mine
  tree=debian-6.1 try_sh build 0
  expect_patches "${out##*is ready: }" ''
  expect_same "the link of the binary kernel" "$(find "$repo/build/kernel" -name debian-6.1)" ''
}

test_build_of_a_user_series_announces_the_fixes() {
  new_repo told_of_the_fixes
  two_fixes
  local notice='patches from kernel-config/fixes that are applied before your series: 2; set FIXES=none to leave them out'
  diff_of 35 >"$repo/mine.patch"
  echo mine.patch >"$repo/series"
  run KERNEL_SRC="$tree" SERIES="$repo/series"
  expect_patches lab '01-a 02-b mine'
  expect_output "2 fixes + 1 patch of $repo/series"
  expect_output "$notice"
  run KERNEL_SRC="$tree" SERIES="$repo/series"
  expect_output "$notice"
  run KERNEL_SRC="$tree" SERIES="$repo/series" FIXES=none
  expect_same 'notices with FIXES=none' "$(count_of 'before your series')" 0
  run KERNEL_SRC="$tree"
  expect_same "notices with the lab's series" "$(count_of 'before your series')" 0
}

test_patch_on_top_is_not_counted_as_the_series() {
  new_repo patch_on_top
  two_fixes
  run KERNEL_SRC="$tree"
  diff_of 35 >"$repo/mine.patch"
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x SERIES_END=none PATCHES="$repo/mine.patch"
  expect_output ' s  mine.patch'
  expect_same 'mentions of the series' "$(count_of patches/series)" 0
}

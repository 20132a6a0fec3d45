# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of build.sh --modules, --whole and --files. Sourced by test.sh.

kernel_dir_of() { readlink -f "$repo/build/kernel/$1"; } # LINK

test_modules() {
  new_repo modules
  three_patches
  edited_copy
  sed -i 's/line 12$/line 12 of a bug/' "$(edited_super_c)"
  add_patch bug.patch
  sed -i '/^bug.patch$/d' "$repo/kernel-config/patches/series"
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=lab@00 SERIES_END=00 PATCHES="$repo/kernel-config/patches/bug.patch"
  expect_code 0
  local json=$repo/build/kernel/lab@00/build.json
  expect_same 'patches' "$(jq -r '[.patches[].name] | join(",")' "$json")" 0001-line-3.patch,0002-line-20.patch,bug.patch
  expect_same 'whole parts' "$(jq -c .parts "$json")" '["00"]'
  # --modules has also built the kernel of the whole series, for its vmlinux.
  run KERNEL_SRC="$tree"
  expect_same 'compile stages for the whole series' "$(count_of compile)" 0
  if [[ $(kernel_dir_of lab@00)/vmlinux -ef $(kernel_dir_of lab)/vmlinux ]]; then pass_check; else fail_check 'vmlinux is not shared with the whole series'; fi
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=lab@00 SERIES_END=00 PATCHES="$repo/kernel-config/patches/bug.patch"
  expect_same 'a second run compiles' "$(count_of compile)" 0
  # The whole series without extra patches gives the same kernel as a plain build.
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=whole
  expect_same 'kernel of the whole series' "$(kernel_dir_of whole)" "$(kernel_dir_of lab)"
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=none SERIES_END=none
  expect_same 'no patch' "$(jq -c '[.patches, .parts]' "$repo/build/kernel/none/build.json")" '[[],[]]'
}

test_bad_modules() {
  new_repo bad_modules
  three_patches
  run_mode --modules KERNEL_SRC="$tree"
  expect_code 2
  expect_output 'set KERNEL_LINK to a new name'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x SERIES_END=07
  expect_code 2
  expect_output 'has no such part; there are: none 00 01'
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x PATCHES=nowhere.patch
  expect_code 2
  expect_output 'no such patch: nowhere.patch'
  edited_copy
  echo 'int more;' >>"$repo/new/kernel/core.c"
  add_patch core.patch
  sed -i '/^core.patch$/d' "$repo/kernel-config/patches/series"
  run_mode --modules KERNEL_SRC="$tree" KERNEL_LINK=x PATCHES="$repo/kernel-config/patches/core.patch"
  expect_code 2
  expect_output 'a patch in PATCHES changes kernel/core.c'
}

test_whole_and_files() {
  new_repo whole_and_files
  three_patches
  edited_copy
  echo 'int more;' >>"$repo/new/kernel/core.c"
  add_patch 'my core.patch'
  sed -i '/core.patch$/d' "$repo/kernel-config/patches/series"
  local variables=(KERNEL_SRC="$tree" SERIES_END=00 PATCHES="$repo/kernel-config/patches/my core.patch"$'\n')
  run_mode --whole KERNEL_LINK=x "${variables[@]}"
  expect_code 0
  expect_same 'in its vmlinux' "$(nm "$(kernel_dir_of x)/vmlinux.debug" | grep -cw more)" 1
  env HOME="$repo/home" XDG_CACHE_HOME="$repo/cache" "${variables[@]}" "$repo/kernel-config/build.sh" --files "$repo/files" kernel/{core,spare,no}.c
  expect_same files "$(diff -r "$repo/files/kernel" "$repo/new/kernel" 2>&1)" ''
}

test_edit_of_a_module_in_a_tree() {
  new_repo edit_of_a_module_in_a_tree
  touch "$tree/fs/ocfs2/old.h"
  run KERNEL_SRC="$tree"
  local copy
  copy=$(echo "$repo"/cache/o2lab/kernel/work/lab-tree-*/src)
  echo 'int edited;' >>"$tree/fs/ocfs2/super.c"
  mv "$tree"/fs/{ocfs2/old.h,dlm/new.h}
  # The build must not look at this file, because the tree has not changed outside the modules.
  touch "$copy/kernel/stray.c"
  run KERNEL_SRC="$tree"
  expect_same 'differences of the work copy' "$(diff -rq "$tree" "$copy")" "Only in $copy/kernel: stray.c"
  expect_same 'in the module' "$(nm "$(kernel_dir_of lab)/modules/fs/ocfs2/ocfs2.ko" | grep -cw edited)" 1
  expect_same 'configuration stages' "$(count_of ': config ')" 0
  touch "$tree/fs/ocfs2/Kconfig"
  run KERNEL_SRC="$tree"
  expect_same 'configuration stages after a change of Kconfig' "$(count_of ': config ')" 1
  expect_same 'differences after a change of Kconfig' "$(diff -rq "$tree" "$copy")" ''
}

test_build_folder_within_a_tree() {
  new_repo build_folder_within_a_tree
  mkdir "$tree/out"
  touch "$tree"/out/{.config,vmlinux}
  ln -s .. "$tree/out/source"
  run KERNEL_SRC="$tree"
  expect_same copied "$(find "$repo"/cache/o2lab/kernel/work/lab-tree-*/src -name out)" ''
  echo other >"$tree/out/vmlinux"
  run KERNEL_SRC="$tree"
  expect_same 'built again' "$(count_of compile)" 0
}

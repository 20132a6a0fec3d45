# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of trees that differ from Debian's sources. Sourced by test.sh.

# Creates a repository whose tree builds the file systems that are configured.
new_repo_with_gfs2() { # NAME
  new_repo "$1"
  echo CONFIG_GFS2_FS=m >>"$repo/kernel-config/fragments/base.config"
  sed -i '/^modules:/d; /^modules_install:/,+1d' "$tree/Makefile"
  cat >>"$tree/Makefile" <<'TEXT'
-include $(O)/.config
built = $(if $(CONFIG_OCFS2_FS),fs/ocfs2/ocfs2.ko) $(if $(CONFIG_GFS2_FS),fs/gfs2/gfs2.ko)
modules: $(addprefix $(O)/,$(built))
fs/ocfs2/: $(O)/fs/ocfs2/ocfs2.ko
olddefconfig:
$(O)/fs/gfs2/gfs2.ko: kernel/spare.c
	mkdir -p $(@D) && $(CC) -c -o $@ $<
modules_install:
	mkdir -p $(mods)/kernel && cd $(O) && cp --parents $(built) $(mods)/kernel
TEXT
}

built_modules() { jq -r '[.modules[].name | sub(".*/"; "")] | join(" ")' "$repo/build/kernel/lab/build.json"; }

test_tree_with_unmaintained_ocfs2() {
  new_repo_with_gfs2 unmaintained_ocfs2
  echo '#error stale' >>"$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree"
  expect_code 4
  touch "$tree/Makefile.rhelver"
  run KERNEL_SRC="$tree"
  expect_code 0
  expect_output 'OCFS2 does not compile in this source'
  expect_same modules "$(built_modules)" gfs2.ko
  expect_same 'options of OCFS2' "$(grep -c ^CONFIG_OCFS2 "$repo/build/kernel/lab/config")" 0
  patch_line_twenty
  run KERNEL_SRC="$tree"
  expect_code 4
  sed -i '$d' "$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree" SERIES=none
  expect_same 'modules after a repair' "$(built_modules)" 'gfs2.ko ocfs2.ko'
  echo '#error mine' >>"$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree" SERIES=none
  expect_code 4
}

test_tree_regains_ocfs2_without_the_patch_that_broke_it() {
  new_repo_with_gfs2 broken_header
  touch "$tree/Makefile.rhelver"
  echo '// header' >"$tree/include/api.h"
  echo '#include "../../include/api.h"' >>"$tree/fs/ocfs2/super.c"
  edited_copy
  echo '#error mine' >>"$repo/new/include/api.h"
  add_patch 0001-header.patch
  run KERNEL_SRC="$tree"
  expect_output 'OCFS2 does not compile in this source'
  run KERNEL_SRC="$tree" SERIES=none
  expect_same modules "$(built_modules)" 'gfs2.ko ocfs2.ko'
}

test_tree_whose_kconfig_loses_a_file_system() {
  local option
  for option in OCFS2_FS OCFS2_FS_O2CB DLM GFS2_FS; do
    new_repo_with_gfs2 "lost_$option"
    cp "$here/fragments/options" "$repo/kernel-config/fragments/"
    echo "CONFIG_$option=m" >>"$repo/kernel-config/fragments/base.config"
    sed -i "s/CONFIG_GONE/CONFIG_$option=/" "$tree/Makefile"
    echo "config $option" >"$tree/Kconfig"
    run_mode --config KERNEL_SRC="$tree"
    expect_code 4
    touch "$tree/Makefile.rhelver"
    run_mode --config KERNEL_SRC="$tree"
    if [[ $option == OCFS2* ]]; then expect_code 0; else expect_code 4; fi
  done
}

test_tree_without_a_file_system() {
  new_repo no_file_system
  echo CONFIG_KEPT=y >"$repo/kernel-config/fragments/base.config"
  run KERNEL_SRC="$tree"
  expect_code 4
  expect_output 'neither CONFIG_OCFS2_FS=m nor CONFIG_GFS2_FS=m'
}

test_tree_that_cannot_build_the_probe() {
  new_repo no_probe
  cp -r "$here/probe" "$repo/kernel-config/"
  # shellcheck disable=SC2016
  echo '$(if $(M),$(error another API))' >>"$tree/Makefile"
  run KERNEL_SRC="$tree" O2LAB_CI=1
  expect_code 4
  run KERNEL_SRC="$tree"
  expect_code 0
  expect_output 'warning: the test module o2probe does not compile for this tree'
  expect_same modules "$(built_modules)" ocfs2.ko
  run_with_debian_version 6.1.1-1
  expect_code 4
  edited_copy
  mkdir "$repo/new/fs/ocfs2/cluster"
  echo '// new' >"$repo/new/fs/ocfs2/cluster/heartbeat.h"
  add_patch 0001-api.patch
  run KERNEL_SRC="$tree"
  expect_code 4
  expect_output 'building the probe module failed'
}

test_tree_with_lost_file_modes() {
  new_repo file_modes
  echo true | tee "$tree/scripts/version.sh" >"$tree/kernel/generate"
  printf 'allnoconfig: tools\ntools:\n\tscripts/version.sh && kernel/generate\n' >>"$tree/Makefile"
  run KERNEL_SRC="$tree"
  expect_code 4
  expect_output 'kernel/generate: Permission denied'
  chmod +x "$tree/kernel/generate"
  run KERNEL_SRC="$tree"
  expect_code 0
  expect_same "executable scripts in the user's tree" "$(find "$tree/scripts" -type f -perm -u+x)" ''
}

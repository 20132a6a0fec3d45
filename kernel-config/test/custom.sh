# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of KERNEL_CONFIG and of the flavours with requested options. Sourced by test.sh.

new_custom_repo() { # NAME
  new_repo "$1"
  printf 'CONFIG_OCFS2_FS=m\nCONFIG_KEYS?=""\nCONFIG_OF_ANOTHER_VERSION=y\n' >"$repo/kernel-config/custom/required.config"
  cat >"$tree/Kconfig" <<'TEXT'
config OCFS2_FS
	tristate "OCFS2"
	help
	  This text is not a definition:
	  config HELP
config KEYS
	string "keys"
config HIDDEN
	bool
config SECURITY
	bool "security # models"
	select HIDDEN
config LSM
	string "order"
menu "Drivers"
	depends on HIDDEN || \
		OTHER
source "kernel/Kconfig"
endmenu
config OTHER
	bool "other"
config NEVER
	bool "never" if ARM
config SECURITY_SMACK
	bool "Smack"
	depends on SECURITY && !NEVER
TEXT
  printf 'menuconfig DM\n\ttristate "dm"\nif DM\nconfig DM_PATH\n\ttristate "path"\nendif\n' >"$tree/kernel/Kconfig"
  # shellcheck disable=SC2016
  printf 'obj-$(CONFIG_DM_PATH)\t+= dm-other.o dm-path.o\n' >"$tree/kernel/Makefile"
  # Like kconfig, the fake drops options whose dependencies are off.
  cat >>"$tree/Makefile" <<'TEXT'
olddefconfig:
	sed -i -e /CONFIG_NEVER=/d -e /CONFIG_HIDDEN=/d -e /CONFIG_GONE=/d $(O)/.config
	grep -q CONFIG_DM=y $(O)/.config || sed -i /CONFIG_DM_DEFAULT/d $(O)/.config
	mkdir -p $(O)/include/config && echo 6.1.9-fake >$(O)/include/config/kernel.release
TEXT
}

request() { # LINE...: builds a flavour with this definition
  mkdir -p "$repo/build/flavours"
  printf '%s\n' "$@" >"$repo/build/flavours/custom-1"
  run KERNEL=custom-1 KERNEL_SRC="$tree"
}

options_of() { grep '^CONFIG_' "$repo/build/kernel/$1/config" | grep -vE 'SELECTED|COUNT' | LC_ALL=C sort | xargs; }

test_custom_options_get_their_dependencies() {
  new_custom_repo custom_dependencies
  request 'base lab' CONFIG_SECURITY_SMACK=y 'module dm_path'
  expect_code 0
  expect_output 'requested (2): DM_PATH=m SECURITY_SMACK=y'
  expect_output 'compiling a whole kernel'
  expect_same options "$(options_of custom-1)" \
    'CONFIG_DM=m CONFIG_DM_PATH=m CONFIG_LSM=smack,landlock,lockdown,yama,loadpin,safesetid,bpf CONFIG_OCFS2_FS=m CONFIG_OTHER=y CONFIG_SECURITY=y CONFIG_SECURITY_SMACK=y'
  expect_same description "$(jq -r .config_description "$repo/build/kernel/custom-1/build.json")" 'lab config + CONFIG_SECURITY_SMACK=y'
}

test_custom_bad_requests_are_refused() {
  local line text
  new_custom_repo custom_bad_requests
  while IFS='|' read -r line text; do
    request 'base lab' "$line"
    expect_code 2
    expect_output "$text"
  done <<'TEXT'
CONFIG_HELP=y|has no option CONFIG_HELP
CONFIG_OTHER=m|CONFIG_OTHER=m: the option has the type bool
CONFIG_OCFS2_FS=y|the lab needs CONFIG_OCFS2_FS=m
CONFIG_HIDDEN=y|cannot be set directly; request an option that selects it: CONFIG_SECURITY
CONFIG_NEVER=y|it depends on ARM
module path|has no module path
TEXT
  expect_same 'work directories left' "$(find "$repo/cache/o2lab/kernel/work" -mindepth 1 -type d)" ''
}

test_custom_kernel_config_is_kept_and_changes_are_listed() {
  new_custom_repo custom_kernel_config
  printf '\xef\xbb\xbfCONFIG_OCFS2_FS=y\r\nCONFIG_KEYS="debian.pem"\r\nCONFIG_GONE=y\r\nCONFIG_OTHER=y' | gzip >"$repo/their config.gz"
  run KERNEL_CONFIG="$repo/their config.gz" KERNEL_SRC="$tree"
  expect_code 0
  expect_output 'needed by the lab (2): KEYS="" OCFS2_FS=m'
  expect_output 'the other changes (1): GONE=n'
  expect_same options "$(options_of custom)" 'CONFIG_KEYS= CONFIG_OCFS2_FS=m CONFIG_OTHER=y'
  expect_same 'old value' "$(grep OCFS2_FS "$repo/build/kernel/custom/config-changes" | cut -f3)" y
  request 'base custom' CONFIG_DM=y
  expect_same 'options on top' "$(options_of custom-1)" 'CONFIG_DM=y CONFIG_KEYS= CONFIG_OCFS2_FS=m CONFIG_OTHER=y'
}

test_custom_option_stays_off_when_its_dependency_is_turned_on() {
  new_custom_repo custom_stays_off
  echo CONFIG_DM=y >>"$repo/kernel-config/custom/required.config"
  printf 'CONFIG_OTHER=y\n# CONFIG_DM_DEFAULT is not set\n' >"$repo/config"
  run KERNEL_CONFIG="$repo/config" KERNEL_SRC="$tree"
  expect_code 0
  expect_same option "$(grep DM_DEFAULT "$repo/build/kernel/custom/config")" '# CONFIG_DM_DEFAULT is not set'
}

test_custom_bad_kernel_config_is_refused() {
  new_custom_repo custom_bad_kernel_config
  run KERNEL=custom KERNEL_SRC="$tree"
  expect_code 2
  expect_output 'set KERNEL_CONFIG=FILE'
  run KERNEL_CONFIG="$repo/none" KERNEL_SRC="$tree"
  expect_output 'no such file'
  echo '<html>Not found</html>' >"$repo/config"
  run KERNEL_CONFIG="$repo/config" KERNEL_SRC="$tree"
  expect_output 'not a kernel configuration'
  echo CONFIG_ARM64=y >"$repo/config"
  run KERNEL_CONFIG="$repo/config" KERNEL_SRC="$tree"
  expect_code 2
  expect_output 'the configuration is for ARM64'
}

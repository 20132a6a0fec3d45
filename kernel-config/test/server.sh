# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of the scripts that the DKMS package runs on a server, with testdata/fake_server.sh for its programs. Sourced by test.sh.

# Creates a server with the core package, which is made from Linux 6.1.1-1.
new_server() { # NAME [FUNCTION that adds further fixes]
  local program
  new_package_repo "$1"
  add_fix 01-a.patch 5 set=core
  "${2:-true}"
  add_package_series
  write_package_source
  server=$repo/package/ocfs2-membership-core-dkms
  mkdir -p "$repo/bin" "$server"/{run,var/lib,lib/modules,sys/module/ocfs2_nodemanager}
  touch "$server/packages"
  for program in dkms dpkg-query logger make modinfo uname; do ln -s "$here/testdata/fake_server.sh" "$repo/bin/$program"; done
}

on_server() { # SCRIPT [ARGUMENT...]
  code=0
  : >"$server/calls"
  out=$(PATH=$repo/bin:$PATH OCFS2_MEMBERSHIP_ROOT=$server "$server/usr/lib/ocfs2-membership/$1" "${@:2}" 2>&1) || code=$?
}

install_kernel() { # RELEASE VERSION [no-headers]
  mkdir -p "$server/lib/modules/$1/kernel"
  if [[ -z ${3:-} ]]; then mkdir -p "$server/lib/modules/$1/build/include"; fi
  echo "linux-image-$1 $2" >>"$server/packages"
  on_server build-modules "$1"
  expect_code 0
}

install_linux_source() { # VERSION SED_SCRIPT
  edited_copy
  sed -i "$2" "$(edited_super_c)"
  tar -cJf "$server/usr/src/linux-source-6.1.tar.xz" -C "$repo" --transform 's,^new,linux-source-6.1,' new
  echo "linux-source-6.1 $1" >>"$server/packages"
  on_server build-modules
}

expect_modules() { # RELEASE BASE CHANGED_LINES
  local built=$server/lib/modules/$1/updates
  expect_same "the version for $1" "$(sed -n 's/^MODULE_VERSION("[0-9.]*-core-[0-9a-f]\{8\}-linux-\([^"]*\)".*/\1/p' "$built/fs/ocfs2/ver.c")" "$2"
  expect_same "the source for $1" "$(changed_lines_in "$built")" "$3"
}

test_server_builds_from_the_source_of_a_newer_kernel() {
  new_server server_source
  install_kernel 6.1.0-1-amd64 6.1.1-1~bpo11+1
  expect_same 'warnings for the kernel of the package' "$(count_of WARNING)" 0
  install_kernel 6.1.0-2-amd64 6.1.2-1
  expect_output 'WARNING: The OCFS2 modules for Linux 6.1.0-2-amd64 are OLDER THAN THE KERNEL'
  expect_output 'apt install linux-source-6.1'
  expect_same 'warnings in the system log' "$(grep -c '^logger.*warning' "$server/calls")" 1
  on_server status
  expect_code 3
  install_linux_source 6.1.2-1 's/line 30$/& upstream/; s/line 5$/& fixed/'
  expect_modules 6.1.0-1-amd64 6.1.1-1 '5 fixed,twenty'
  expect_modules 6.1.0-2-amd64 6.1.2-1 '5 fixed,twenty,30 upstream'
  on_server status
  expect_same 'the status' "$code$out" 0
  echo 0.1 >"$server/sys/module/ocfs2_nodemanager/version"
  on_server status
  expect_code 3
  expect_output 'The loaded OCFS2 modules (0.1) are not the installed ones'
}

# 02 changes the line of 01 again. 04 needs 03, and 05 needs 04. 03 also changes a second file.
add_dependent_fixes() {
  sed -i 's/line 5$/& fixed/' "$tree/fs/ocfs2/super.c"
  add_fix 02-b.patch '5 fixed' 'set=core needs=01'
  sed -i 's/ fixed$//' "$tree/fs/ocfs2/super.c"
  add_fix 03-c.patch 12 set=core
  sed -i '1i diff --git a/fs/ocfs2/new.h b/fs/ocfs2/new.h\nnew file mode 100644\n--- /dev/null\n+++ b/fs/ocfs2/new.h\n@@ -0,0 +1 @@\n+new' \
    "$repo/kernel-config/fixes/03-c.patch"
  add_fix 04-d.patch 28 'set=core needs=01,03'
  add_fix 05-e.patch 36 'set=core needs=04'
}

test_server_recognises_fixes_that_change_each_other() {
  new_server server_merged add_dependent_fixes
  install_kernel 6.1.0-2-amd64 6.1.2-1
  install_linux_source 6.1.2-1 's/line 5$/& fixed fixed/; s/line \(3\|22\)$/& upstream/'
  expect_modules 6.1.0-2-amd64 6.1.2-1 '3 upstream,5 fixed fixed,12 fixed,twenty,22 upstream,28 fixed,36 fixed'
  expect_same 'warnings' "$(count_of WARNING)" 0
}

test_server_reports_the_fixes_that_another_fix_displaces() {
  new_server server_other_fix add_dependent_fixes
  install_kernel 6.1.0-2-amd64 6.1.4-1
  install_linux_source 6.1.2-1 's/line 12$/& upstream/'
  expect_modules 6.1.0-2-amd64 6.1.2-1 '5 fixed fixed,12 upstream,twenty'
  expect_output 'WARNING: The OCFS2 modules for Linux 6.1.0-2-amd64 LACK FIXES of this package: 03 04 05.'
  expect_same 'files of an omitted fix' "$(find "$server/lib/modules/6.1.0-2-amd64/updates/fs" -name new.h)" ''
  # The other fix is only close to ours, and the source has a fix that needs ours.
  install_linux_source 6.1.4-1 's/line 14$/& upstream/; s/line 36$/& fixed/'
  expect_modules 6.1.0-2-amd64 6.1.4-1 '5 fixed fixed,14 upstream,twenty,36 fixed'
  on_server status
  expect_code 3
  expect_output 'LACK FIXES of this package: 03 04.'
}

test_server_checks_the_context_of_a_fix_at_its_own_place() {
  new_server server_similar_code
  # Repeats the context of the fix further down.
  local repeat='/line [2-8]$/H; /line 36$/G'
  install_kernel 6.1.0-2-amd64 6.1.4-1
  install_linux_source 6.1.2-1 "$repeat; s/line 7$/&\n\/\/ line 5 fixed/"
  expect_modules 6.1.0-2-amd64 6.1.2-1 '5 fixed,twenty'
  expect_output 'LACK FIXES of this package: 01.'
  install_linux_source 6.1.3-1 "$repeat; s/line 2$/& upstream/"
  expect_modules 6.1.0-2-amd64 6.1.3-1 '2 upstream,twenty'
  install_linux_source 6.1.4-1 "$repeat; s/line [19]$/& upstream/"
  expect_modules 6.1.0-2-amd64 6.1.4-1 '1 upstream,5 fixed,9 upstream,twenty'
}

test_server_falls_back_to_the_packaged_source() {
  new_server server_fallback
  install_kernel 6.1.0-2-amd64 6.1.3-1
  install_linux_source 6.1.2-1 's/line 20$/& upstream/'
  expect_output '(6.1.2-1: 0001-twenty.patch does not apply)'
  expect_modules 6.1.0-2-amd64 6.1.1-1 '5 fixed,twenty'
  on_server build-modules
  expect_same 'builds from a source that has failed before' "$(grep -c ^make "$server/calls")" 0
  on_server build-modules --retry
  expect_same 'builds with --retry' "$(grep -c ^make "$server/calls")" 1
  install_linux_source 6.1.3-1 's/line 30$/#error/'
  expect_output 'OLDER THAN THE KERNEL'
  expect_output '(6.1.3-1: it does not compile with the patches;'
  expect_modules 6.1.0-2-amd64 6.1.1-1 '5 fixed,twenty'
}

test_server_keeps_modules_and_their_record_if_a_rebuild_fails() {
  new_server server_failed_rebuild
  install_kernel 6.1.0-2-amd64 6.1.1-1~deb12u2
  echo '#error' >>"$(echo "$server"/usr/src/*/6.1/packaged/fs/ocfs2/super.c)"
  install_linux_source 6.1.2-1 's/line 30$/#error/'
  expect_output 'cannot build or install the modules'
  expect_output 'OLDER THAN THE KERNEL'
  expect_modules 6.1.0-2-amd64 6.1.1-1 '5 fixed,twenty'
  expect_same 'the records of DKMS' "$(ls "$server"/var/lib/dkms/ocfs2-membership/*)" 6.1.0-2-amd64
}

test_server_warns_of_a_kernel_without_modules() {
  new_server server_missing
  install_kernel 5.10.0-1-amd64 5.10.1-1
  install_kernel 6.1.0-1-amd64 6.1.1-1
  on_server status
  expect_same 'the status with an older kernel without modules' "$code$out" 0
  install_kernel 6.1.0-2-amd64 6.1.1-1 no-headers
  expect_output $'CANNOT MOUNT the volume\n    apt install linux-headers-6.1.0-2-amd64'
  install_kernel 6.18.1+deb14-amd64 6.18.1-1
  expect_output 'supports only Linux 6.1: boot one of these'
  echo '#error' >>"$(echo "$server"/usr/src/*/6.1/packaged/fs/ocfs2/super.c)"
  install_kernel 6.1.0-3-amd64 6.1.1-1
  expect_output 'cannot build or install the modules'
  on_server status
  expect_code 4
  expect_same 'kernels that cannot mount' "$(count_of 'CANNOT MOUNT')" 3
}

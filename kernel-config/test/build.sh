# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of the input checks of build.sh, and of the kernel directory that it writes. Sourced by test.sh.

test_bad_input() {
  new_repo bad_input
  run KERNEL=nonesuch KERNEL_SRC="$tree"
  expect_code 2
  expect_output 'KERNEL=nonesuch: no such flavour; known: lab patched debug'
  run KERNEL=base KERNEL_SRC="$tree"
  expect_code 2
  run SERIES="$repo/nowhere" KERNEL_SRC="$tree"
  expect_code 2
  expect_output "SERIES=$repo/nowhere: no such series file"
  printf '# comment\n\n0001-lost.patch\n' >"$repo/kernel-config/patches/series"
  run KERNEL_SRC="$tree"
  expect_code 2
  expect_output 'series:3: no such patch: 0001-lost.patch'
  run SERIES=none KERNEL_SRC="$repo/nowhere"
  expect_code 2
  run SERIES=none KERNEL_SRC="$repo/home"
  expect_code 2
  expect_output 'is not a kernel source tree'
}

test_result() {
  new_repo result
  run KERNEL=debug KERNEL_SRC="$tree"
  expect_code 0
  local dir=$repo/build/kernel/debug file
  for file in vmlinux vmlinux.debug modules.erofs config release build.json modules/fs/ocfs2/ocfs2.ko; do
    if [[ -f $dir/$file ]]; then pass_check; else fail_check "no $file in the result"; fi
  done
  expect_same release "$(<"$dir/release")" 6.1.9-fake
  expect_same flavour "$(jq -r '.flavour + " " + .source.version' "$dir/build.json")" 'debug 6.1.9'
  if grep -q PROVE_LOCKING=y "$dir/config"; then pass_check; else fail_check 'the debug fragment is not in the config'; fi
  # KERNEL_LINK keeps a second build of the same flavour next to the first.
  run KERNEL=debug KERNEL_SRC="$tree" SERIES=none KERNEL_LINK=debug-plain
  expect_code 0
  if [[ -f $repo/build/kernel/debug-plain/vmlinux ]]; then pass_check; else fail_check "no link debug-plain"; fi
  run KERNEL_SRC="$tree" KERNEL_LINK=../x
  expect_code 2
}

# A user who has merged the series into a tree builds with SERIES=none. The parts must still be detected.
test_parts_that_the_source_has() {
  new_repo parts_that_the_source_has
  printf '# part 00: events\n# known by ocfs2_super\n# part 01: quorum\n# known by ocfs2_quorum\n# part 02: text\n' >"$repo/kernel-config/patches/series"
  run KERNEL_SRC="$tree" SERIES=none
  expect_code 0
  expect_same 'parts found' "$(jq -c .found_parts "$repo/build/kernel/lab/build.json")" '["00"]'
}

test_user_environment_does_not_reach_kbuild() {
  new_repo environment_stays_out
  local variables=(KCONFIG_CONFIG LLVM LOCALVERSION KCPPFLAGS KBUILD_EXTMOD CONFIG_OCFS2_DEBUG_FS INSTALL_MOD_DIR CPATH CCACHE_COMPILER W)
  printf 'env >>%q\n' "$repo/seen" >>"$tree/scripts/kconfig/merge_config.sh"
  # shellcheck disable=SC2016
  printf '$(shell env >>%q)\n' "$repo/seen" >>"$tree/Makefile"
  run KERNEL_SRC="$tree" "${variables[@]/%/=of-the-user}"
  expect_code 0
  expect_same "the user's variables in kbuild's environment" "$(grep of-the-user "$repo/seen" | sort -u)" ''
  expect_same "the lab's variable in kbuild's environment" "$(grep -m1 KBUILD_BUILD_USER "$repo/seen")" KBUILD_BUILD_USER=o2lab
}

# With CDPATH set, cd prints the new directory and may choose a different one.
test_cdpath() {
  new_repo cdpath
  out=$(cd "$repo" && CDPATH=. kernel-config/build.sh --flavours 2>&1) || true
  expect_same flavours "$out" $'lab\nstock\ndebug'
}

test_no_cache() {
  new_repo no_cache
  run KERNEL_SRC="$tree" XDG_CACHE_HOME=/proc/nowhere
  expect_code 3
  expect_output "set XDG_CACHE_HOME"
}

# Prints the CPU time of the finished child processes in hundredths of a second. Unlike wall time, it does not depend on the
# host's load.
cpu_of_children() { awk '{ print $16 + $17 }' "/proc/$$/stat"; }

test_no_op() {
  new_repo no_op
  run KERNEL_SRC="$tree"
  local first start
  first=$(readlink "$repo/build/kernel/lab")
  start=$(cpu_of_children)
  run KERNEL_SRC="$tree"
  expect_code 0
  expect_same 'output of a second run' "$out" "kernel: lab is ready: $first"
  if (($(cpu_of_children) - start < 100)); then pass_check; else fail_check 'a run with nothing to do took over 1 s of the CPU'; fi
}

test_tarball() {
  new_repo tarball
  tar -cJf "$repo/linux-6.1.9.tar.xz" -C "$repo" --transform 's,^tree,linux-6.1.9,' tree
  run KERNEL_SRC="$repo/linux-6.1.9.tar.xz"
  expect_code 0
  expect_same 'source' "$(jq -r '.source | .kind + " " + .version' "$repo/build/kernel/lab/build.json")" 'tarball 6.1.9'
  echo nonsense >"$repo/bad.tar.xz"
  run KERNEL_SRC="$repo/bad.tar.xz"
  expect_code 3
  expect_output "cannot unpack $repo/bad.tar.xz"
}

test_compile_error() {
  new_repo compile_error
  echo 'this is not C' >>"$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree"
  expect_code 4
  expect_output 'compiling failed: fs/ocfs2/super.c:4'
  if [[ -e $repo/build/kernel/lab ]]; then fail_check 'a failed build left a link'; else pass_check; fi
  # A full disk is a problem of the host, not of the source.
  sed -i '$s/.*/#error No space left on device/' "$tree/fs/ocfs2/super.c"
  run KERNEL_SRC="$tree"
  expect_code 3
}

# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of the parts of a series, and of build.sh --prefixes. Sourced by test.sh.

# Creates a series of three patches to distant lines, in two parts.
three_patches() {
  local n
  for n in 3 20 37; do
    edited_copy
    sed -i "s/line $n\$/line $n of the series/" "$(edited_super_c)"
    add_patch "000$((n / 17 + 1))-line-$n.patch"
  done
  printf '%s\n' '# part 00: first things' 0001-line-3.patch '# only a comment' 0002-line-20.patch '# part 01:  a second part ' \
    0003-line-37.patch >"$repo/kernel-config/patches/series"
}

test_parts() {
  new_repo parts
  three_patches
  run_mode --parts
  expect_code 0
  expect_same parts "$out" $'00\t2\tfirst things\n01\t1\ta second part'
  # Without headings each patch is a part.
  sed -i '/^#/d' "$repo/kernel-config/patches/series"
  run_mode --parts
  expect_same 'parts of a plain series' "$out" $'0001\t1\t0001-line-3\n0002\t1\t0002-line-20\n0003\t1\t0003-line-37'
}

expect_series_refused() { # TEXT LINE...: a series of these lines must be refused with TEXT
  local text=$1
  shift
  printf '%s\n' "$@" >"$repo/kernel-config/patches/series"
  run_mode --parts
  expect_code 2
  expect_output "$text"
}

test_bad_parts() {
  new_repo bad_parts
  three_patches
  expect_series_refused 'series:1: invalid part heading' '# part 00 no colon' 0001-line-3.patch
  expect_series_refused 'series:1: invalid part heading' '# part 0 0: blank in the name' 0001-line-3.patch
  expect_series_refused 'series:1: invalid part heading' '# part 00: ' 0001-line-3.patch
  expect_series_refused 'series:3: the part name 00 is already in use' '# part 00: one' 0001-line-3.patch '# part 00: two' 0002-line-20.patch
  expect_series_refused 'series:1: the part name none is already in use' '# part none: one' 0001-line-3.patch
  expect_series_refused 'series:2: patches are listed before the first part heading' 0001-line-3.patch '# part 00: one' 0002-line-20.patch
  expect_series_refused 'part 00 has no patch' '# part 00: one' '# part 01: two' 0001-line-3.patch
}

test_prefixes() {
  new_repo prefixes
  three_patches
  run_mode --prefixes KERNEL_SRC="$tree"
  expect_code 0
  local dir=$repo/build/kernel/lab-prefixes json=$repo/build/kernel/lab-prefixes/prefixes.json i
  expect_same 'prefixes' "$(jq -r '.prefixes[] | "\(.number) \(.part) \(.patches | join(","))"' "$json")" \
    $'0 none \n1 00 0001-line-3.patch,0002-line-20.patch\n2 01 0003-line-37.patch'
  expect_same 'hashes that differ' "$(jq -r '[.prefixes[].hash] | unique | length' "$json")" 3
  expect_same 'the last prefix' "$(jq -r '.prefixes[2].dir' "$json")" "$(readlink "$repo/build/kernel/lab")"
  # All prefixes share one vmlinux, and each recompiles only the file that it changes.
  for i in 0 1 2; do
    local prefix
    prefix=$(jq -r ".prefixes[$i].dir" "$json")
    if [[ $prefix/vmlinux -ef $dir/vmlinux ]]; then pass_check; else fail_check "prefix $i has a vmlinux of its own"; fi
  done
  expect_same 'steps of a prefix' "$(grep -c '^  CC ' "$(compile_log)")" 1
  mkdir "$repo/image"
  fsck.erofs --extract="$repo/image" --overwrite "$dir/modules.erofs" >/dev/null 2>&1
  for i in 0 1 2; do
    if [[ -f $repo/image/prefix/$i/6.1.9-fake/kernel/fs/ocfs2/ocfs2.ko ]]; then pass_check; else fail_check "no tree of prefix $i"; fi
  done
  if cmp -s "$repo/image/"{,prefix/2/}6.1.9-fake/kernel/fs/ocfs2/ocfs2.ko; then pass_check; else fail_check 'the whole series is not at the top'; fi
  local before
  before=$(readlink "$dir")
  run_mode --prefixes KERNEL_SRC="$tree"
  expect_same 'a second run compiles' "$(count_of compile)" 0
  expect_same 'the result of a second run' "$(readlink "$dir")" "$before"
}

# Every prefix has the vmlinux changes of later parts. A standalone build of the same patches lacks them, so it needs another
# cache key.
test_prefix_and_standalone_build_have_different_cache_keys() {
  new_repo prefix_alone
  three_patches
  edited_copy
  mkdir -p "$repo/new/fs/configfs"
  echo 'int in_vmlinux;' >"$repo/new/fs/configfs/more.c"
  echo '# part 02: a third one' >>"$repo/kernel-config/patches/series"
  add_patch 0004-configfs.patch
  run_mode --prefixes KERNEL_SRC="$tree"
  expect_code 0
  local json=$repo/build/kernel/lab-prefixes/prefixes.json
  run_mode '' KERNEL_SRC="$tree" SERIES=none KERNEL_LINK=bare
  expect_code 0
  expect_same 'parts of it' "$(jq -c .parts "$repo/build/kernel/bare/build.json")" '[]'
  if [[ $(readlink "$repo/build/kernel/bare") == "$(jq -r '.prefixes[0].dir' "$json")" ]]; then
    fail_check 'prefix 0 was reused as the unpatched kernel'
  else
    pass_check
  fi
  expect_same 'parts of the whole' "$(jq -c .parts "$repo/build/kernel/lab/build.json")" '["00","01","02"]'
  expect_same 'parts of a prefix' "$(jq -c .parts "$(jq -r '.prefixes[2].dir' "$json")/build.json")" '["00","01"]'
}

test_prefixes_allow_gfs2_only_in_fixes() {
  new_repo prefixes_gfs2
  echo old >"$tree/fs/gfs2/file.c"
  edited_copy
  echo fixed >"$repo/new/fs/gfs2/file.c"
  add_patch 01-gfs2.patch
  run_mode --prefixes KERNEL_SRC="$tree"
  expect_code 2
  expect_output 'the series changes fs/gfs2/file.c'
  mkdir "$repo/kernel-config/fixes"
  mv "$repo/kernel-config/patches/01-gfs2.patch" "$repo/kernel-config/fixes/"
  echo 01-gfs2.patch >"$repo/kernel-config/fixes/series"
  sed -i '$d' "$repo/kernel-config/patches/series"
  patch_line_twenty
  run_mode --prefixes KERNEL_SRC="$tree"
  expect_code 0
  printf '%s\n' '# part all: as written by o2lab bisect' "$repo"/kernel-config/{fixes,patches}/*.patch >"$repo/series"
  run_mode --prefixes KERNEL_SRC="$tree" SERIES="$repo/series"
  expect_code 0
}

test_prefixes_share_one_vmlinux() {
  new_repo prefixes_vmlinux
  edited_copy
  echo 'int more;' >>"$repo/new/kernel/core.c"
  add_patch 0001-core.patch
  run_mode --prefixes KERNEL_SRC="$tree"
  expect_code 2
  expect_output 'the series changes kernel/core.c, which is not a module'
  run_mode --prefixes KERNEL_SRC="$tree" SERIES=none
  expect_code 2
}

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests what --kernel accepts and refuses, what a run builds, and the cache. The program and the kernel scripts are real, but the
# kernels and images are fakes. Each command that a message advises is executed. Needs no VM and no network.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=kernel-config/testdata/fake_binary.sh
source "$repository/kernel-config/testdata/fake_binary.sh"
# shellcheck source=kernel-config/testdata/fake_tree.sh
source "$repository/kernel-config/testdata/fake_tree.sh"
trap 'rm -rf "$tmp" "$rt"' EXIT
unset KERNEL KERNEL_SRC KERNEL_CONFIG SERIES FIXES WITH RELEASE MAKEFLAGS O2LAB_KEEP_BUILDS GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX

root=$tmp/root files="$tmp/Ann's kernels" release=6.1.0-9-fake limit=120 cache=$tmp/cache/o2lab
export O2LAB_ROOT=$root XDG_CACHE_HOME=$tmp/cache O2LAB_SNAPSHOT_URL=file:///nonexistent PATH=$PATH:/usr/sbin:/sbin

create_checkout() {
  mkdir -p "$root"/{kernel-config/{fragments,patches},images,build} "$files" "$cache/kernel/debian"
  ln -s "$repository"/{lab,Makefile} "$root/"
  ln -s "$O2LAB" "$root/build/o2lab"
  ln -s "$repository"/images/{layer,*.packages} "$root/images/"
  ln -s "$repository"/kernel-config/{*.sh,lib,mail,binary,custom,stock} "$root/kernel-config/"
  echo CONFIG_OCFS2_FS=m | tee "$root/kernel-config/fragments/debug.config" >"$root/kernel-config/fragments/base.config"
  : >"$root/kernel-config/patches/series"
  install /dev/stdin "$root/images/build.sh" <<'SCRIPT'
#!/bin/bash
out=$XDG_CACHE_HOME/o2lab/image/$1-$RELEASE
mkdir -p "$out/root" "$O2LAB_ROOT/build/image"
[[ -e $out/root.erofs ]] || { echo hello >"$out/root/file" && mkfs.erofs --quiet "$out/root.erofs" "$out/root"; }
echo "{\"hash\": \"$1$RELEASE\", \"release\": \"${RELEASE:-host}\"}" >"$out/image.json"
ln -sfn "$out" "$O2LAB_ROOT/build/image/$1"
SCRIPT
  # The fake tree is also Debian's source, which is in the cache already.
  fake_tree "$tmp/linux"
  echo '6.12 none 6.12.1-1' >"$root/kernel-config/versions"
  echo '6.12.1-1 none 6.12.1-1' >"$cache/kernel/debian/6.12-for-6.12.1-1"
  tar -cJf "$cache/kernel/debian/linux-source-6.12.1-1.tar.xz" -C "$tmp" linux
  cd "$files"
  fake_installed_kernel good "$release"
  echo 'node1 true' >steps.sh
}

# expect NAME EXIT_CODE REGEX ARGUMENT…: runs o2lab. Apart from progress, a failure must print one line.
expect() {
  local code=0
  lab "${@:4}" >"$tmp/out" 2>"$tmp/err" </dev/null || code=$?
  if ((code == $2)) && [[ $(cat "$tmp/out" "$tmp/err") =~ $3 && ($code == [04] || $(grep -cv '^kernel [^ ]*: ' "$tmp/err") == 1) ]]; then
    ok "$1"
  else
    not_ok "$1" "exit code $code: $(cat "$tmp/out" "$tmp/err")"
  fi
}

# accepted NAME KERNEL…: sets kernel to the directory of the build.
accepted() {
  expect "$1" 0 '' build "${@:2}"
  kernel=$(<"$tmp/out")
}

refused() { expect "$1" 2 "$2" run steps.sh --build-only --kernel "${@:3}"; } # NAME REGEX KERNEL…

builds() { expect "$1" 0 "$2" run --build-only "${@:3}"; } # NAME REGEX ARGUMENT…

# Executes the command that the last message has in backticks or at its end.
follow_advice() {
  local advice
  # shellcheck disable=SC2016 # literal backticks
  advice=$(sed -nE 's/.*`(.*)`.*/\1/p; s/.*: (make kernel [^ ]*)$/\1/p' "$tmp/err" "$tmp/out" | tail -n 1)
  if env -C "$root" bash -c "make() { command make -o deps \"\$@\"; }; ${advice:-false}" >"$tmp/advice" 2>&1; then
    ok "the advice works: $advice"
  else
    not_ok "the advice works: $advice" "$(<"$tmp/advice")"
  fi
}

has() { jq -e "$1" "${2:-$kernel}/build.json" >/dev/null; }

# copy_as NAME: copies the good kernel, and sets image and modules.
copy_as() {
  cp -r good "$1"
  image=$1/boot/vmlinuz-$release modules=$1/lib/modules/$release
}

test_packages() {
  pack_deb good "$PWD/whole.deb"
  mkdir "$tmp/bin" && ln -s /bin/false "$tmp/bin/gcc" && ln -s /bin/false "$tmp/bin/make"
  PATH=$tmp/bin:$PATH accepted 'a .deb, without a compiler' whole.deb
  check 'its script has not run' test ! -e whole.deb.ran
  check 'its version is known' has ".release == \"$release\" and .source.version == \"6.1.77\" and .disk_format == \"erofs\""
  check 'it boots by PVH' test ! -e "$kernel/bzImage"
  check 'the initrd loads dependencies first' test "$(cpio --quiet -i --to-stdout modules/order <"$kernel/initrd" | xargs)" = 'virtio-ring.ko virtio_blk.ko'

  copy_as split
  xz "$modules/kernel/fs/ocfs2/ocfs2.ko" && zstd -q --rm "$modules/kernel/fs/jbd2.ko" && gzip "$modules"/kernel/{drivers,block}/*.ko
  mv "$image" "$modules/vmlinuz"
  mkdir rpms
  pack_rpm split rpms/extra.rpm "lib/modules/$release/kernel/fs"
  rm -r "$modules/kernel/fs"
  pack_rpm split rpms/core.rpm .
  accepted 'several .rpm files with compressed modules' rpms/*.rpm
  builds 'a list is the same kernel' '^$' steps.sh --kernel rpms/extra.rpm,rpms/core.rpm
  builds 'so is a wildcard, expanded or not' '^$' --kernel rpms/*.rpm steps.sh --against 'rpms/*.rpm'
  accepted 'a directory of packages' rpms
  builds 'a further module' '' steps.sh --modules nbd
  check 'it is in a layer' grep -qa 'kernel/block/nbd.ko:' "$cache"/layer/modules-*/modules.erofs
  refused 'only the core package' 'lacks ocfs2 \(CONFIG_OCFS2_FS\) or gfs2 .*give all of them' rpms/core.rpm
  refused 'only the modules' 'no kernel image' rpms/extra.rpm
  check 'KERNEL= takes a path' make -s -C "$root" -o deps -o runner kernel KERNEL="$PWD/whole.deb"

  pack_deb good "$PWD/arm.deb" arm64
  refused 'another architecture' 'arm.deb: the package is for arm64' arm.deb
  head -c -200 whole.deb >cut.deb && head -c -200 rpms/core.rpm >cut.rpm && echo '<html>' >page.deb
  refused 'a truncated .deb' 'cut.deb: cannot be unpacked: dpkg-deb: ' cut.deb
  refused 'a truncated .rpm' 'cut.rpm: cannot be unpacked: .*' cut.rpm
  refused 'an error page' 'neither a .deb nor an .rpm' page.deb
  refused 'a missing file' 'other.deb: no such file' whole.deb,other.deb
  check 'refused packages leave nothing' test "$(find "$cache/kernel/packages" -mindepth 1 -maxdepth 1 -type d | wc -l)" = 2
  KERNEL_SRC=$PWD/whole.deb refused 'a package as the source' 'is a binary kernel' lab
  SERIES=mine.patch refused 'patches for a package' 'gets no patches' whole.deb
  expect 'a command that applies patches' 2 'a binary kernel has no source' series --kernel whole.deb
}

test_directories() {
  local compressor
  accepted 'an installed image' "good/boot/vmlinuz-$release"
  copy_as plain
  rm plain/boot/config-*
  for compressor in gzip zstd 'lz4 -l'; do
    # shellcheck disable=SC2086 # a command with its option
    fake_bzimage "$image" "$release" '' $compressor
    accepted "a directory without a configuration: $compressor" plain
    check 'without a PVH entry, the current bzImage boots' cmp -s "$image" "$kernel/bzImage"
  done
  sed -i /erofs/d "$modules/modules.builtin"
  fake_module dkms/ocfs2.ko "$release" '' new_backend
  mkdir "$modules/updates" && ln -s "$PWD/dkms/ocfs2.ko" "$modules/updates/"
  fake_module "$modules/weak-updates/ocfs2.ko" "$release"
  printf '# part %s: x\n# known by %s\n' 01 a_type 02 new_backend 03 later >"$root/kernel-config/patches/series"
  accepted 'no EROFS, and a module from DKMS' plain
  : >"$root/kernel-config/patches/series"
  check 'the series is recognised in that module' has '.found_parts == ["01", "02"]'
  builds 'the disks are converted' '' steps.sh
  check 'the root disk is ext4, and belongs to root' grep -qE 'User: +0 +Group: +0 .*Size: 6' \
    <(for disk in "$cache"/layer/ext4-*/disk.ext4; do debugfs -R 'stat file' "$disk" 2>&1; done)

  copy_as gfs2-only && rm -r "$modules/kernel/fs/ocfs2" && fake_module "$modules/kernel/fs/gfs2/gfs2.ko" "$release"
  refused 'GFS2 without the DLM' 'lacks dlm \(CONFIG_DLM\);' gfs2-only
  fake_module "$modules/kernel/fs/dlm/dlm.ko" "$release"
  expect 'GFS2 is enough' 0 'the module ocfs2 is configured but missing' build ./gfs2-only
  copy_as no-virtio && sed -i /virtio_scsi/d "$modules/modules.builtin"
  refused 'no virtio' 'lacks virtio_scsi \(CONFIG_SCSI_VIRTIO\);' no-virtio
  copy_as no-jbd2 && rm "$modules/kernel/fs/jbd2.ko"
  refused 'a missing dependency' 'jbd2, which ocfs2 needs, is missing' no-jbd2
  copy_as other && mv "$modules" "${modules%/*}/6.1.0-8"
  refused 'modules of another version' "modules are for 6.1.0-8, but the kernel image is $release" other
  fake_module override/lib/modules/6.1.0+/updates/ocfs2.ko 6.1.0+
  refused 'a replacement for another version' 'modules are for 6.1.0[+], but' good,override
  pack_deb override "$PWD/override.deb"
  refused 'the same in a package' 'modules are for 6.1.0[+], but' good,override.deb
  fake_module "twice/lib/modules/$release/updates/ocfs2.ko" "$release" '' mine
  fake_module "twice/lib/modules/$release/updates/dkms/ocfs2.ko" "$release"
  refused 'two replacements of one module' 'both updates/dkms/ocfs2.ko and updates/ocfs2.ko' good,twice
  copy_as renamed && fake_module "$modules/kernel/fs/jbd2.ko" 6.1.0-7
  refused 'one module of another version' 'modules are for 6.1.0-7' renamed
  copy_as cut && truncate -s 100 "$modules/kernel/fs/jbd2.ko"
  refused 'a truncated module' 'jbd2.ko: cannot be unpacked: modinfo: ' cut
  truncate -s -10 "$image"
  refused 'a truncated image' 'fake: cannot be unpacked: xz: .*Unexpected end' cut
  gzip <steps.sh >"$image"
  refused 'an image for another architecture' 'not a kernel image for x86-64' cut
  copy_as two && fake_installed_kernel two 6.2.0
  refused 'two kernels' "several kernels, $release and 6.2.0" two
  copy_as revision && fake_module "$modules/kernel/fs/jbd2.ko" "$release" '' newer
  refused 'two builds of one module' 'several builds of jbd2.ko' good,revision
  fake_bzimage "$image" "$release" '' gzip
  refused 'two builds of one release' 'and another build of it' good,revision
  cp whole.deb revision/
  refused 'a package beside an image' 'both packages and a kernel image' revision
  refused 'modules that would be ignored' 'neither the kernel image nor installed modules' "good,$modules/kernel/fs"
  tar -cf binary.tar good
  refused 'an archive of binaries' 'unpack it and give the directory' binary.tar
  refused 'no modules' 'the modules of the kernel .* are missing' good/boot
  refused "another distribution's release" 'give the path of its .deb or .rpm files' 5.15.0-91-generic
}

test_scripts_and_topologies() {
  mkdir report
  cp whole.deb report/a.deb && cp whole.deb report/b.deb && cp whole.deb report/c.deb
  printf '%s\n' '# Kernel: a.deb (from the report)' '# Kernels: node2=b.deb' 'node1 true' >report/steps.sh
  sed '/^\[node\]/a kernels = ["", "", "c.deb"]' "$repository/lab/topologies/three-node.toml" >report/cluster.toml
  builds 'a script and a topology name files beside them' 'warning: .*remove its line.*binary-a-.*binary-b-.*binary-c-' report/steps.sh --topology report/cluster.toml --kernel debug
  check 'the unused kernel of the run is not built' test ! -e "$root/build/kernel/debug"
  rm report/b.deb
  expect 'a script names a missing file' 2 'steps.sh:2: Kernels: b.deb: no such file' run report/steps.sh
  builds 'a kernel outlives its package' 'as it was last built' steps.sh --kernel "$(basename "$root"/build/kernel/binary-b-*)"
}

test_built_tree() {
  cp -r "good/lib/modules/$release/kernel" objects
  mkdir -p objects/include/config
  cp "good/lib/modules/$release/modules.builtin" objects/
  find objects -name '*.ko' -printf '%P\n' | sed 's/ko$/o/' >objects/modules.order
  echo "$release" >objects/include/config/kernel.release
  print_fake_config >objects/.config
  ln -s "$tmp/linux" objects/source
  fake_vmlinux objects/new-vmlinux "$release" pvh
  printf 'all:\n\tcp new-vmlinux vmlinux && touch fs/ocfs2/super.o fs/ocfs2/ocfs2.ko\n' >objects/Makefile
  refused 'a tree that is only configured' 'has no vmlinux' objects
  follow_advice
  accepted 'an O= directory' objects
  check 'it keeps its symbols' test -s "$kernel/vmlinux.debug" -a -s "$kernel/modules/fs/ocfs2/ocfs2.ko"
  touch "$tmp/linux/kernel/spare.c"
  builds 'an edit that may be unused is a warning' 'warning: .*spare.c has changed' steps.sh
  touch "$tmp/linux/fs/ocfs2/super.c" objects/fs/ocfs2/ocfs2_stack_o2cb.ko
  refused 'an edit of OCFS2 is not' 'fs/ocfs2/super.c is newer than its module' objects
  follow_advice
  builds 'the new build is used' 'result' steps.sh
  sed -i /KPROBE/d objects/.config
  refused 'a configuration without kprobes' 'lacks CONFIG_KPROBE_EVENTS' objects
  follow_advice
}

edit_tree() { echo "int $1;" >>"$tmp/linux/fs/ocfs2/super.c"; }
has_symbol() { grep -qa "$2" "$root/build/kernel/$1/modules.erofs"; }

test_updates() {
  local lab_kernel=$root/build/kernel/lab
  KERNEL_LINK=before KERNEL_SRC=$tmp/linux accepted 'a baseline' lab
  edit_tree first_edit
  O2LAB_KEEP_BUILDS=yes builds 'O2LAB_KEEP_BUILDS prevents an update' '^$' steps.sh
  builds 'a run without --kernel updates the tree that was built last' 'kernel lab: compile' steps.sh
  check 'the kernel has the edit' has_symbol lab first_edit
  builds 'the baseline is not updated' '^$' steps.sh --against before
  check 'it still has SERIES=none' has '.series == "none"' "$lab_kernel"
  KERNEL_SRC=6.12 RELEASE=sid builds 'variables apply to a run' '' steps.sh --kernel lab
  check 'that run had them' has '.source.kind == "debian"' "$lab_kernel"
  builds 'the next run' '' steps.sh
  check 'it has the tree again' has '.source.kind == "tree"' "$lab_kernel"
  check 'and the image' grep -q '"host"' "$root/build/image/default/image.json"
  rm -r "$root/build/requests"
  edit_tree second_edit
  printf '%s\n' '# Kernels: node2=@none' '# Stack: dlm' 'node1 true' >mixed.sh
  builds 'a case with a variant and an image, after a build of an earlier release' '' mixed.sh
  check 'the variant is current' has_symbol lab@none second_edit
  check 'the image is built' test -e "$root/build/image/stack"
  builds 'a source tree' '' steps.sh --kernel "$tmp/linux"
  check 'it gets no patches' has '.series == "none" and .flavour == "lab"' "$root"/build/kernel/tree-linux-*

  printf '%s\n' '# Kernel: debug' 'node1 true' >lockdep.sh
  expect 'a case does not start a whole compile' 4 'needs the debug kernel' run lockdep.sh --accel tcg
  follow_advice
  check 'another flavour does not become the default' grep -qx lab "$root/build/default-kernel"
  rm "$root/build/kernel/debug/release"
  O2LAB_KEEP_BUILDS=yes expect 'a damaged build' 3 'release: cannot be read' run --build-only steps.sh --kernel debug
  follow_advice
  O2LAB_KEEP_BUILDS=yes builds 'it is repaired' '' steps.sh --kernel debug
}

test_module_of_a_named_case() {
  printf 'config NBD\n\ttristate "nbd"\n' >"$tmp/linux/Kconfig"
  cat >>"$tmp/linux/Makefile" <<'TEXT'
obj-$(CONFIG_NBD) += nbd.o
olddefconfig:
TEXT
  printf '%s\n' '# Modules: nbd' 'node1 true' | install -D /dev/stdin "$root/cases/needs-nbd.sh"
  expect 'a pattern skips a case that needs another module' 4 'built without the module nbd' run 'Script.NeedsN*' --accel tcg
  builds 'its name compiles a kernel' 'kernel custom-.*compile' Script.NeedsNbd
  check 'that kernel has the option' grep -qx CONFIG_NBD=m "$root"/build/kernel/custom-*/config
  check 'and the tree' has '.source.kind == "tree" and .series == "none"' "$root"/build/kernel/custom-*
}

test_missing_source() {
  cp -r "$tmp/linux" "$tmp/gone"
  KERNEL_SRC=$tmp/gone accepted 'another tree' debug
  rm -r "$tmp/gone"
  expect 'the default kernel has lost its tree' 2 'gone, which no longer exists' run --build-only steps.sh
  O2LAB_KEEP_BUILDS=yes builds 'its last build can be used' '^$' steps.sh
  refused 'but not by default' 'no longer exists' debug
  follow_advice
  check 'the default kernel is reset' grep -qx stock "$root/build/default-kernel"
}

test_cache() {
  printf '%s\n' '--- a/kernel/spare.c' '+++ b/kernel/spare.c' '@@ -1 +1 @@' '-int spare;' '+int used;' |
    KERNEL_SRC=$tmp/linux SERIES=- "$root/kernel-config/build.sh" >/dev/null
  mkdir -p "$cache"/{checkpoints/host/{old,held},try/old,cases/old,cases/new,mine}
  exec 5>"$cache/checkpoints/host/held.lock"
  flock -s 5
  find "$cache" -depth -exec touch -h -d '40 days ago' {} +
  touch "$cache/cases/new"
  expect 'the cache is listed' 0 'checkpoints +2 ' cache
  expect 'nothing has expired yet' 0 'removed 0 entries' cache --prune --days 45
  expect 'old entries are removed' 0 'removed [1-9]' cache --prune
  check 'locked, recent and unknown entries stay' test "$(cd "$cache" && echo {checkpoints/host,try,cases,layer,kernel/packages}/*/ min*)" = \
    'checkpoints/host/held/ try/*/ cases/new/ layer/*/ kernel/packages/*/ mine'
  builds 'the current kernel stays, with its patch from a pipe' '^$' steps.sh
  edit_tree third_edit
  builds 'so do its objects' 'compile .* 1 steps' steps.sh
  builds 'a pruned package is unpacked again' 'unpack' steps.sh --kernel whole.deb
}

create_checkout
test_packages
test_directories
test_scripts_and_topologies
test_built_tree
test_updates
test_module_of_a_named_case
test_missing_source
test_cache
summary

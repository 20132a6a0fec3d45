#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the layers of packages and of modules with a tiny image, kernel and package archive. Needs no network and boots no node.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin

unset CDPATH
top=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=images/expect.sh
. "$top/images/expect.sh"
export XDG_CACHE_HOME="$work/my cache"
umask 022

write() { mkdir -p "${1%/*}" && printf '%s\n' "$2" >"$1"; } # FILE TEXT

# pack NAME [CONTROL-LINE]: adds $work/NAME to the archive as a package.
pack() {
  local deb=$work/archive/$1.deb
  write "$work/$1/DEBIAN/control" "$(printf '%s\n' "Package: $1" 'Version: 1:2' 'Architecture: all' 'Maintainer: o2lab' 'Description: x' "${2:-}")"
  dpkg-deb --root-owner-group -Znone --build "$work/$1" "$deb" >/dev/null
  printf '%s\nFilename: %s.deb\nSize: %d\nSHA256: %.64s\n\n' "$(<"$work/$1/DEBIAN/control")" "$1" "$(stat -c %s "$deb")" \
    "$(sha256sum <"$deb")" >>"$work/archive/Packages"
}

# extract_layer DIRECTORY IMAGE COMMAND...: extracts the file IMAGE of the layer that COMMAND builds.
extract_layer() {
  layer=$("${@:3}" | sed -n 's/^layer is ready: //p')
  fsck.erofs --extract="$1" --no-preserve-owner --preserve-perms "$layer/$2"
}

mkdir -p "$work"/{archive,base,host,top/images}
cp -R "$top/images/layer" "$top/images/overlay" "$work/top/images/"
write "$work/top/images/debian-sources.sh" "echo 'deb [trusted=yes] copy:$work/archive ./'"
chmod +x "$work/top/images/debian-sources.sh"
add_packages=("$work/top/images/layer/build.sh" "$work/base")

cp -R "$top/images/overlay" "$work/root"
mkdir -p "$work/root/usr/bin"
ln -s usr/sbin "$work/root/sbin"
ln -s busybox "$work/root/usr/bin/tool"
ln -s o2lab-init "$work/root/usr/sbin/reboot"
ln -s "$work/host" "$work/root/srv-link"
mkfs.erofs --quiet "$work/base/root.erofs" "$work/root"
write "$work/base/image.json" '{"flavour": "default", "release": "test", "hash": "1", "packages": {"old": "1"}}'

write "$work/base-passwd/usr/share/base-passwd/passwd.master" $'root:*:0:0::/root:/bin/bash\ndaemon:*:1:1::/:/bin/false'
write "$work/base-passwd/usr/share/base-passwd/group.master" 'adm:*:4:'
write "$work/old/usr/share/perl/pruned" 'needed after all'
write "$work/tool/sbin/tool" 'the real one'
write "$work/tool/sbin/reboot" 'of a service manager'
write "$work/tool/sbin/rmmod" 'of kmod'
write "$work/tool/srv-link/file" 'not for the host'
write "$work/tool/DEBIAN/postinst" $'#!/bin/sh\ntouch '"$work/host/ran"
chmod +x "$work/tool/DEBIAN/postinst"
for name in base-passwd dpkg perl-base usr-is-merged old; do pack $name; done
pack library 'Provides: virtual'
pack rival $'Conflicts: tool\nProvides: virtual'
pack tool 'Depends: library, old'

extract_layer "$work/out" root.erofs "${add_packages[@]}" tool
expect 0 '^the real one$' cat "$work/out/usr/sbin/tool"
expect 0 '^usr/sbin$' readlink "$work/out/sbin"
expect 1 '^$' readlink "$work/out/usr/bin/tool"
expect 0 '^o2lab-init$' readlink "$work/out/usr/sbin/reboot"
expect 0 '^$' cmp "$work/out/usr/sbin/rmmod" "$top/images/overlay/usr/sbin/rmmod"
expect 0 'needed after all' cat "$work/out/usr/share/perl/pruned"
expect 0 $'^root:[^\n]*/bin/sh\n.*\ndaemon:' cat "$work/out/etc/passwd"
expect 0 $'^library\ntool$' cat "$work/out/usr/lib/o2lab/layer/packages"
expect 0 '^$' test -x "$work/out/var/lib/dpkg/info/tool.postinst"
expect 0 '^$' ls "$work/host"
expect 0 '^true$' jq '.hash != "1" and .packages.library == "1:2"' "$layer/image.json"
expect 2 '^images: Debian test has no package too[.]+l in' "${add_packages[@]}" too.l
expect 2 '^images: virtual is a virtual package: .* library rival$' "${add_packages[@]}" virtual
expect 2 '^images: cannot install rival tool together: .*Conflicts: tool' "${add_packages[@]}" rival tool
expect 2 '"tool-" is not the name' "${add_packages[@]}" tool-
rm -r "$work/archive"
expect 0 '^layer is ready' "${add_packages[@]}" tool
expect 3 '^images: cannot download rival: ' "${add_packages[@]}" rival
expect 1 '^$' test -e "$XDG_CACHE_HOME/o2lab/layer/.work"

# make_module FILE [C-CODE]
make_module() {
  mkdir -p "${1%/*}"
  cc -c -x c -o "$1" - <<<"char info[] __attribute__((section(\".modinfo\"))) = \"license=GPL\"; ${2:-}"
}

debian=$XDG_CACHE_HOME/o2lab/kernel/stock/1.0
tree=$debian/lib/modules/1.0/kernel
make_module "$tree/lib/base.ko" 'char name[] __attribute__((section("__ksymtab_strings"))) = "base";'
make_module "$tree/md/dm-path.ko" 'extern int base; int* use = &base;'
for name in md/dm-selector net/unrelated fs/ocfs2/ocfs2; do make_module "$tree/$name.ko"; done
make_module "$work/own/lib/modules/1.0/kernel/fs/ocfs2/ocfs2.ko" 'int patched;'
depmod -b "$debian" 1.0 2>/dev/null
depmod -b "$work/own" 1.0 2>/dev/null
mkdir -p "$work/own/lib/modules/prefix/0"
cp -R "$work/own/lib/modules/1.0" "$work/own/lib/modules/prefix/0"
write "$work/kernel/release" 1.0
write "$work/kernel/build.json" '{"flavour": "stock"}'
mkfs.erofs --quiet "$work/kernel/modules.erofs" "$work/own/lib/modules"
add_modules=("$top/kernel-config/add-modules.sh" "$work/kernel")

extract_layer "$work/modules" modules.erofs "${add_modules[@]}" dm_path ocfs2
expect 0 'dm-path.ko: kernel/lib/base.ko' cat "$work/modules/1.0/modules.dep"
expect 0 '^$' test -f "$work/modules/1.0/kernel/md/dm-selector.ko"
expect 0 'dm-selector.ko:' cat "$work/modules/prefix/0/1.0/modules.dep"
expect 1 '^$' test -e "$work/modules/1.0/kernel/net"
expect 0 patched nm "$work/modules/1.0/kernel/fs/ocfs2/ocfs2.ko"
expect 2 'has no module dm_pth; similar names: dm_path$' "${add_modules[@]}" dm_pth
mkdir -p "$work/shard/build/all-modules/stock"
ln -s "$top/kernel-config" "$top/images" "$work/shard"
mv "$debian" "$work/shard/build/all-modules/stock"
expect 3 'not in the cache' "${add_modules[@]}" dm_path
expect 0 'added the modules dm_path' "$work/shard/kernel-config/add-modules.sh" "$work/kernel" dm_path
write "$work/kernel/build.json" '{"flavour": "debug"}'
expect 0 '^layer is ready' "${add_modules[@]}" ocfs2
expect 4 'the kernel debug was built without the module dm_path' "${add_modules[@]}" dm_path
write "$work/kernel/config" CONFIG_UNINLINE_SPIN_UNLOCK=y
expect 4 'o2sleep needs CONFIG_PREEMPT_COUNT, which the kernel 1.0 lacks' "${add_modules[@]}" o2sleep
printf 'CONFIG_%s=y\n' PREEMPT_COUNT UNINLINE_SPIN_UNLOCK >"$work/kernel/config"
expect 4 'o2sleep needs the headers of the kernel 1.0' "${add_modules[@]}" o2sleep

printf '%d passed, %d failed\n' "$passed" "$failed"
[ "$failed" -eq 0 ]

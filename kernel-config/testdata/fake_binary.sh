# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Creates tiny binary kernels and packages. They have the real file formats, but do not boot.

fake_module() { # FILE RELEASE [DEPENDENCIES [TEXT]]
  mkdir -p "${1%/*}"
  printf '.section .modinfo,"a"\n.asciz "vermagic=%s SMP", "depends=%s", "description=%s"\n' "$2" "${3:-}" "${4:-}" | as -o "$1"
}

fake_vmlinux() { # FILE RELEASE [pvh]
  {
    printf '.data\n.asciz "Linux version %s (ann@host)"\n' "$2"
    if [[ -n ${3:-} ]]; then printf '.section .note.Xen,"a",@note\n.long 4, 4, 18\n.asciz "Xen"\n.long 0\n'; fi
  } | as -o "$1"
}

fake_bzimage() { # FILE RELEASE pvh|'' COMPRESSOR...
  local directory
  directory=$(mktemp -d)
  fake_vmlinux "$directory/vmlinux" "$2" "$3"
  { "${@:4}" <"$directory/vmlinux" && if [[ $4 != gzip ]]; then printf size; fi; } >"$directory/payload"
  as -o "$directory/image" <<TEXT
.data
.org 497; .byte 1
.org 500; .long (2f - 1f) / 16
.org 514; .ascii "HdrS"
.org 526; .short 256
.org 566; .short 1
.org 584; .long 0, 2f - 1f
.org 768; .asciz "$2 (ann@host)"
.org 1024
1: .incbin "$directory/payload"
2:
TEXT
  objcopy -O binary -j .data "$directory/image" "$1"
  rm -r "$directory"
}

print_fake_config() {
  echo '# Linux/x86 6.1.77 Kernel Configuration'
  printf 'CONFIG_%s=y\n' X86_64 PVH BLK_DEV_INITRD DEVTMPFS TMPFS SERIAL_8250_CONSOLE DEBUG_FS MODULE_UNLOAD KPROBE_EVENTS
  echo CONFIG_OCFS2_FS=m
}

# fake_installed_kernel DIR RELEASE: creates DIR/boot and DIR/lib/modules.
fake_installed_kernel() {
  local modules=$1/lib/modules/$2
  mkdir -p "$1/boot"
  fake_bzimage "$1/boot/vmlinuz-$2" "$2" pvh xz
  print_fake_config >"$1/boot/config-$2"
  fake_module "$modules/kernel/fs/ocfs2/ocfs2.ko" "$2" jbd2
  fake_module "$modules/kernel/fs/ocfs2/ocfs2_stack_o2cb.ko" "$2"
  fake_module "$modules/kernel/fs/jbd2.ko" "$2"
  fake_module "$modules/kernel/drivers/virtio_blk.ko" "$2" virtio-ring
  fake_module "$modules/kernel/drivers/virtio-ring.ko" "$2"
  fake_module "$modules/kernel/block/nbd.ko" "$2"
  printf 'kernel/%s.ko\n' virtio_{pci,net,scsi,console} sd_mod overlay qemu_fw_cfg erofs ext4 >"$modules/modules.builtin"
}

# pack_deb DIR FILE [ARCHITECTURE]: the package has a script that creates FILE.ran.
pack_deb() {
  install -d -m 755 "$1/DEBIAN"
  printf 'Package: fake\nVersion: 1\nArchitecture: %s\nMaintainer: Ann\nDescription: fake\n' "${3:-amd64}" >"$1/DEBIAN/control"
  printf '#!/bin/bash\ntouch %q\n' "$2.ran" | install /dev/stdin "$1/DEBIAN/preinst"
  dpkg-deb -Zgzip --root-owner-group -b "$1" "$2" >/dev/null
  rm -r "$1/DEBIAN"
}

# pack_rpm DIR FILE PATH...: writes the lead, two empty headers and the payload.
pack_rpm() {
  {
    printf '\xed\xab\xee\xdb\x03' && head -c 91 /dev/zero
    printf '\x8e\xad\xe8\x01\0\0\0\0\0\0\0\0\0\0\0\0%.0s' signature header
    (cd "$1" && find "${@:3}" | cpio --quiet -o -H newc | zstd)
  } >"$2"
}

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a mount that fails at the slot map frees the system inodes
# Nodes: 1
# Format: -b 4096 -C 4096 --fs-features=nometaecc
# Clock: auto
# The inodes are freed after an RCU grace period, and the count is exact only after a shrink.
count_inodes() {
  node1 'cd /sys/kernel/slab/ocfs2_inode_cache || exit
    for round in $(seq 20); do
      echo 1 >shrink; read -r count rest <objects
      [ $count = 0 ] && break
      sleep 0.5
    done
    echo leaked=$count'
}
node1 'umount /mnt'
[ "$(count_inodes)" = leaked=0 ]

# Block 9 is the inode of the slot map, and has its size at offset 32.
node1 'dd if=/dev/shared0 of=/run/inode bs=4k skip=9 count=1 iflag=direct'
node1 'dd if=/dev/zero of=/dev/shared0 bs=1 seek=$((9 * 4096 + 32)) count=8 conv=fsync'
refuse node1 'mount -i -t ocfs2 -o heartbeat=local /dev/shared0 /mnt'
node1 'dd if=/run/inode of=/dev/shared0 bs=4k seek=9 oflag=direct'
node1 'dmesg | grep "Slot map file is too small"'
expect leaked=0 count_inodes

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: with coherency=buffered, direct writes of two nodes to different blocks of one new page do not overwrite each other
# Nodes: 2
# Format: -b 1024 -C 4096
nodes 'umount /mnt; mount -o coherency=buffered /dev/shared0 /mnt'
node1 'truncate -s 1m /mnt/f'
# The second stat restores the shared lock after the read has updated the atime.
nodes 'xfs_io -d -c "pread -q 0 4k" /mnt/f; stat /mnt/f'
nodes 'printf "[MW]000000%016x" "$(stat -c %i /mnt/f)" >/run/locks'

# The slow link makes both nodes request the inode lock before either gets it. That has happened only if both still held the
# inode lock (type M) and the rw lock (type W) at level 3, which is PR, when they started.
fault delay node1 node2 --by 500ms
nodes 'n=$(hostname | tr -dc 0-9)
  { grep -f /run/locks /sys/kernel/debug/ocfs2/*/locking_state >/run/before; echo "pwrite -q -S 0x6$n $((2 * n - 2))k 1k"; } |
    xfs_io -d /mnt/f 2>/run/errors || true'
heal
expect '[3 3]' nodes 'echo "[$(cut -f3 /run/before | xargs)]"'
nodes 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[1024*61 1024*00 1024*62 1045504*00]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'
nodes '! grep pwrite /run/errors'

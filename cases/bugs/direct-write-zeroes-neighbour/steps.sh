#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: with coherency=buffered, direct writes of two nodes to different blocks of one new page do not overwrite each other
# Nodes: 2
# Format: -b 1024 -C 4096
nodes 'umount /mnt; mount -o coherency=buffered /dev/shared0 /mnt'
node1 'truncate -s 1m /mnt/f'
nodes 'xfs_io -d -c "pread -q 0 4k" /mnt/f; stat /mnt/f'

# Both nodes hold their locks in shared mode. The slow link makes both request the inode lock before either gets it.
fault delay node1 node2 --by 500ms
nodes 'n=$(hostname | tr -dc 0-9); xfs_io -d -c "pwrite -q -S 0x6$n $((2 * n - 2))k 1k" /mnt/f 2>/run/said || true'
heal
expect '1024*61 1024*00 1024*62' node1 'echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'
nodes '! grep . /run/said'

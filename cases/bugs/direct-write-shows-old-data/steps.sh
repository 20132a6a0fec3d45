#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the part of a new cluster that a direct write does not cover reads as zeros, and existing data is preserved
# Nodes: 1
# Format: -b 1024 -C 16384
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" /mnt/old; rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'
node1 'cd /mnt; truncate -s 32k f; xfs_io -d -c "pwrite -q -S 0x61 6k 1k" -c "pwrite -q -S 0x62 4k 512" -c "pwrite -q -b 6k -S 0x63 23k 6k" f'
expect '4096*00 512*62 1536*00 1024*61 16384*00 6144*63 3072*00' node1 'sync; echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'

# Write past EOF, and trigger writeback while the direct write is in flight.
node1 'xfs_io -f -c "pwrite -q -S 0x61 0 16k" -c fsync /mnt/g'
fault disk-delay node1 --by 200ms --writes --data
node1 'xfs_io -d -c "pwrite -q -S 0x62 28k 4k" /mnt/g & while kill -0 $! 2>/dev/null; do xfs_io -c "sync_range -w 0 0" /mnt/g; done'
heal
expect '16384*61 12288*00 4096*62' node1 'sync; echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/g | xargs'

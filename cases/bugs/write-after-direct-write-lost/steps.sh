#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a synced write to the head of a cluster reaches the disk, also if writeback ran during the direct write that allocated it
# Nodes: 1
# Format: -b 4096 -C 16384
# Selection: nightly
# A journal commit would wait for the held disk, and could block the direct write before it reaches the bug.
node1 'umount /mnt; mount -o commit=600 /dev/shared0 /mnt'
node1 'xfs_io -f -c "pwrite -q -S 0x61 0 16k" /mnt/f; sync'
fault disk-hang node1 --writes --data
node1 '(xfs_io -d -c "pwrite -q -S 0x62 28k 4k" /mnt/f & echo $! >/run/pid; wait $! && touch /run/done) >/dev/null 2>&1 </dev/null &'
# The pages from 16k to 28k are now zeroed and dirty, but past EOF. Writeback cleans them, and leaves their buffers dirty.
wait_until 20 node1 'stack=/proc/$(cat /run/pid)/stack; head -1 $stack | grep -E "dio_await|blockdev_direct_IO" || grep zeroout $stack'
node1 'timeout 20 xfs_io -c "sync_range -w 0 0" /mnt/f'
heal
wait_until 20 node1 test -e /run/done

# A write to a buffer that is already dirty does not mark the page as dirty.
node1 'xfs_io -c "pwrite -q -S 0x63 16k 12k" -c fsync /mnt/f'
node1 'umount /mnt; mount /dev/shared0 /mnt'
expect '[16384*61 12288*63 4096*62]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'

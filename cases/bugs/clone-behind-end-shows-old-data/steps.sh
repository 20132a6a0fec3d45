#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: cloning a range past EOF leaves zeros between the old EOF and the range
# Nodes: 1
# Format: -b 4096 -C 32768
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" /mnt/old; rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'
node1 'cd /mnt; xfs_io -f -c "pwrite -q -S 0x62 0 32k" -c fsync g; xfs_io -f -c "pwrite -q -S 0x61 0 8k" -c fsync -c "reflink -q g 0 160k 32k" f'
expect '8192*61 155648*00 32768*62' node1 'sync; echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'

# When a file with a shared tail is cloned into itself, zeroing the tail copies the source range on write.
node1 'cd /mnt; xfs_io -f -c "pwrite -q -S 0x63 0 40k" -c fsync h; cp --reflink=always h i'
expect '40960*63 122880*00 32768*63' node1 'xfs_io -c "reflink -q /mnt/i 0 160k 32k" /mnt/i; o2work runs /mnt/i | xargs'
node1 'rm /mnt/i' # fsck.ocfs2 1.8.7 aborts on a file that references a cluster twice

# A clone of inline data is refused, and does not change the size of the target.
node1 'cd /mnt; echo hi >inline; xfs_io -f -c "pwrite -q 0 8k" target'
error=$(node1 'xfs_io -c "reflink -q /mnt/inline 0 160k 3" /mnt/target 2>&1 || true')
expect 'size 8192.' node1 'stat -c "size %s." /mnt/target'
expect 'not supported' echo "$error"

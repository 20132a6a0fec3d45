#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a clone that runs out of space after its first extents fails, and leaves only cloned data in the target
# Nodes: 1
# Format: -b 512 -C 4096 -N 1 -J size=4M
# Selection: nightly
# Writing backwards gives 48 extents. An inode has room for 19, so the target needs extent blocks for the others.
node1 'xfs_io -f -c "truncate 192k" -c "pwrite -q -B -S 0x61 -b 4k 192k 192k" -c fsync /mnt/from'
expect '47:' node1 'xfs_io -c fiemap /mnt/from'
node1 'touch /mnt/to; xfs_io -f -c "reflink -q /mnt/from 0 0 4k" /mnt/creates-refcount-tree'

# With this block size, the attributes of each file take one block from the allocator of extent blocks.
blocks=$(node1 'umount /mnt; debugfs.ocfs2 -R "stat //extent_alloc:0000" /dev/shared0; mount /dev/shared0 /mnt' |
  awk '/Bitmap Total:/ { print $3 }')
node1 "mkdir /mnt/d && cd /mnt/d && touch \$(seq $blocks)"
node1 'end=0; for kib in 65536 8192 1024 64 4; do
  while fallocate -o ${end}k -l ${kib}k /mnt/rest 2>/dev/null; do end=$((end + kib)); done
done'
expect 'No space left' node1 'setfattr -n user.a -v 1 /mnt/d/* 2>&1 | tail -1'

result=$(node1 'cp --reflink=always /mnt/from /mnt/to 2>&1 && echo succeeded; o2work runs /mnt/to' | xargs -d '\n')
[[ $result =~ 'No space left on device '[0-9]+'*61'$ ]] || { echo "the partial clone ended with: $result"; exit 1; }

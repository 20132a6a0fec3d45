#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a dedupe that runs out of space fails, and leaves the data of its target unchanged
# Nodes: 1
# Format: -b 512 -C 4096 -N 1 -J size=4M
# Selection: nightly
node1 'for file in from to; do xfs_io -f -c "pwrite -q -S 0x61 0 32k" -c fsync /mnt/$file; done'
node1 'xfs_io -f -c "reflink -q /mnt/from 0 0 4k" /mnt/creates-refcount-tree'

# With this block size, the attributes of each file take one block from the allocator of extent blocks.
blocks=$(node1 'umount /mnt; debugfs.ocfs2 -R "stat //extent_alloc:0000" /dev/shared0; mount /dev/shared0 /mnt' |
  awk '/Bitmap Total:/ { print $3 }')
node1 "mkdir /mnt/d && cd /mnt/d && touch \$(seq $blocks)"
node1 'end=0; for kib in 65536 8192 1024 64 4; do
  while fallocate -o ${end}k -l ${kib}k /mnt/rest 2>/dev/null; do end=$((end + kib)); done
done'
expect 'No space left' node1 'setfattr -n user.a -v 1 /mnt/d/* 2>&1 | tail -1'

dedupe='xfs_io -c "dedupe /mnt/from 0 0 32k" /mnt/to 2>&1 || true'
contents='echo 3 >/proc/sys/vm/drop_caches; echo "the target has $(o2work runs /mnt/to | xargs)."'
result=$(node1 "$dedupe")
expect 'the target has 32768*61.' node1 "$contents"
expect 'No space left' echo "$result"

node1 'rm -r /mnt/d /mnt/rest'
expect 'deduped 32768/32768' node1 "$dedupe"
expect 'the target has 32768*61.' node1 "$contents"

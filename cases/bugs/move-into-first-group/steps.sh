#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: clusters in the first cluster group that OCFS2_IOC_MOVE_EXT has moved a file to are not allocated again
# Nodes: 1
# Format: -b 512 -C 4096 -N 1 -J size=4M
# Selection: nightly
program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/move.c"
copy "$program" node1:/run/move
rm "$program"

# The first group has 3584 clusters of 8 blocks. The single small journal leaves its end free.
goal=$((3500 * 8))
node1 "xfs_io -f -c 'pwrite -q -S 0x61 0 16k' -c fsync /mnt/f && /run/move /mnt/f $goal"
expect "0: [0..31]: $goal.." node1 'xfs_io -c fiemap /mnt/f'

node1 'end=0; for kib in 65536 8192 1024 64 4; do
  while fallocate -o ${end}k -l ${kib}k /mnt/rest 2>/dev/null; do end=$((end + kib)); done
done'
shared=$(node1 'xfs_io -c fiemap /mnt/f; xfs_io -c fiemap /mnt/rest' |
  sed -n 's/.*: \([0-9]*\)\.\.\([0-9]*\)$/\1 \2/p' | sort -n |
  awk '$1 <= end { print "sector " $1 " belongs to two files" } $2 > end { end = $2 }')
[ -z "$shared" ] || { echo "$shared"; exit 1; }
expect '16384*61' node1 'echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'

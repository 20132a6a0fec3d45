#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: OCFS2_IOC_MOVE_EXT moves a file that has more extents than the truncate log has records
# Nodes: 1
# Format: -b 512 -C 4096 -N 1 -J size=4M
# Selection: nightly
program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/move.c"
copy "$program" node1:/run/move
rm "$program"

# The truncate log of this format has 39 records. Writing backwards gives 48 extents that the log cannot merge.
node1 'xfs_io -f -c "truncate 192k" -c "pwrite -q -B -S 0x61 -b 4k 192k 192k" -c fsync /mnt/f'
expect '47:' node1 'xfs_io -c fiemap /mnt/f'
goal=$(((19 * 3584 + 1000) * 8))
node1 "/run/move /mnt/f $goal"
expect "0: [0..383]: $goal.." node1 'xfs_io -c fiemap /mnt/f'
expect '196608*61' node1 'echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: OCFS2_IOC_MOVE_EXT finds the cluster group of its goal on a volume with more groups than chains
# Nodes: 1
# Format: -b 512 -C 4096 -N 1 -J size=4M
# Selection: nightly
program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/move.c"
copy "$program" node1:/run/move
rm "$program"

# This format has 19 chains, and groups of 3584 clusters of 8 blocks. The goal is in group 18, and group 19 is in the first chain.
goal=$(((19 * 3584 - 20) * 8))
node1 'xfs_io -f -c "pwrite -q -S 0x61 0 16k" -c fsync /mnt/f'
node1 "/run/move /mnt/f $goal"
expect "0: [0..31]: $goal.." node1 'xfs_io -c fiemap /mnt/f'
expect '16384*61' node1 'echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'

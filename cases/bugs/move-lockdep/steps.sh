#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: lockdep reports nothing when a file is moved after a flush of the truncate log
# Nodes: 1
# Format: -b 512 -C 4096 -N 1 -J size=4M
# Selection: nightly
program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/move.c"
copy "$program" node1:/run/move
rm "$program"

node1 'for file in f old; do xfs_io -f -c "pwrite -q 0 16k" -c fsync /mnt/$file; done; truncate -s 0 /mnt/old; sync'
goal=$(((19 * 3584 + 1000) * 8))
node1 "/run/move /mnt/f $goal"
expect "0: [0..31]: $goal.." node1 'xfs_io -c fiemap /mnt/f'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a dedupe finishes although another node requests the inode lock exclusively during the comparison
# Nodes: 2
# Selection: nightly
# start NODE NAME COMMAND: runs COMMAND in the background. /run/NAME.pid has its process ID, and /run/NAME.done appears on success.
start() { "$1" "($3 & echo \$! >/run/$2.pid; wait \$! && touch /run/$2.done) >/dev/null 2>&1 </dev/null &"; }
# Succeeds if the command named $2 on node $1 sleeps in a kernel function that matches $3.
sleeps_in() { "$1" "grep -q '$3' /proc/\$(cat /run/$2.pid)/stack"; }

node1 'for file in from to; do xfs_io -fd -c "pwrite -q -S 0x61 0 16k" /mnt/$file; done'
node2 'stat /mnt/to'
node1 'touch /mnt/to; for file in from to; do xfs_io -c fsync -c "fadvise -d 0 16k" -c fiemap /mnt/$file; done'

# The comparison reads page by page with both inode locks held.
fault disk-hang node1 --reads --data
start node1 dedupe 'xfs_io -c "dedupe -q /mnt/from 0 0 16k" /mnt/to'
wait_until 10 sleeps_in node1 dedupe remap_file_range_prep
start node2 touch 'touch -c -a /mnt/to'
wait_until 10 sleeps_in node2 touch ocfs2_cluster_lock
heal

wait_until 10 node1 'test -e /run/dedupe.done ||
  { echo blocked in $(grep -Ehos "ocfs2_(cluster_lock|read_folio|readpage)" /proc/$(cat /run/dedupe.pid)/stack | sort -u); false; }'
wait_until 10 node2 test -e /run/touch.done
expect "$(node2 'xfs_io -c fiemap /mnt/from | tail -1')" node2 'xfs_io -c fiemap /mnt/to'
expect '16384*61' node2 'o2work runs /mnt/to | xargs'

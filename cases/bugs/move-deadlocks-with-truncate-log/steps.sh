#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: OCFS2_IOC_MOVE_EXT finishes although the truncate log is being flushed
# Nodes: 1
# Format: -b 512 -C 4096 -N 1 -J size=4M
# Selection: nightly
program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/move.c"
copy "$program" node1:/run/move
rm "$program"
node1 'for file in f old; do xfs_io -f -c "pwrite -q -S 0x61 0 16k" /mnt/$file; done; sync'

# The worker locks the truncate log, flushes the journal, and only then locks the global bitmap.
fault disk-hang node1 --writes --data
node1 'truncate -s 0 /mnt/old'
wait_until 20 node1 'grep -qs ocfs2_truncate_log_worker /proc/[0-9]*/stack'
goal=$(((19 * 3584 + 1000) * 8))
node1 "(/run/move /mnt/f $goal & echo \$! >/run/pid; wait \$! && touch /run/move.done) >/dev/null 2>&1 </dev/null &"
wait_until 10 node1 'head -1 /proc/$(cat /run/pid)/stack | grep move_extent'
heal

wait_until 10 node1 'test -e /run/move.done ||
  { echo blocked in $(grep -Ehos "ocfs2_flush_truncate_log" /proc/[0-9]*/stack | sort -u); false; }'
expect "0: [0..31]: $goal.." node1 'xfs_io -c fiemap /mnt/f'
expect '16384*61' node1 'echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the journal of a dead node is replayed, even if the previous user of its slot died at the end of an unmount
# Nodes: 2
# Mount: localalloc=0
# Selection: nightly
# Clock: auto
# The only inode that this unmount writes is that of the journal, after the slot has been released.
fault kill node2 --before-write inode
node2 '(sleep 1; umount /mnt) >/dev/null 2>&1 </dev/null &'
wait_fault 60
wait_until 120 node1 'dmesg | grep -q "o2dlm has evicted"'
node1 'mkdir /mnt/dir'
fault power-on node2
node2 'mount /dev/shared0 /mnt'
node2 'dmesg | grep -q "not unmounted cleanly"'
node2 'echo synced >/mnt/dir/kept && sync /mnt/dir/kept /mnt/dir'
fault kill node2
expect 'listed: kept' node1 'names=$(ls /mnt/dir) && echo listed: $names'
expect synced node1 'cat /mnt/dir/kept'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the journal of a dead node is replayed, even if the previous user of its slot left it dirty in an unmount
# Nodes: 2
# Mount: localalloc=0
# Selection: nightly
# Clock: auto
# The unmount leaves the journal dirty. Node 1 sees no death, so it does not read the recovery generation again.
fault disk-fail node2 --data
node2 'umount -i /mnt'
heal
node2 'ocfs2_hb_ctl -K -d /dev/shared0 mount.ocfs2'
node1 'mkdir /mnt/dir'
node2 'mount /dev/shared0 /mnt'
node2 'dmesg | grep -q "not unmounted cleanly"'
node2 'echo synced >/mnt/dir/kept && sync /mnt/dir/kept /mnt/dir'
fault kill node2
expect 'listed: kept' node1 'names=$(ls /mnt/dir) && echo listed: $names'
expect synced node1 'cat /mnt/dir/kept'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the journal of a node is replayed if the node dies during the lock recovery after another node's unmount
# Nodes: 3
# Stack: dlm
# Fs: gfs2
# Topology: stack-kernel-defaults
# Selection: nightly
# Clock: auto
# After the fsync, the new directory entry is only in the journal.
node1 'mkdir /mnt/dir && sync && echo synced >/mnt/dir/kept && sync /mnt/dir/kept'
# The first status request of node 2 is a ping. Before the second, node 2 resets the slots of all members.
fault kill receiver --before RCOM_STATUS --from node2 --to node1 --nth 2
node3 'umount /mnt'
wait_fault 60
expect 'listed: kept' node2 'names=$(ls /mnt/dir) && echo listed: $names'
expect synced node2 'cat /mnt/dir/kept'

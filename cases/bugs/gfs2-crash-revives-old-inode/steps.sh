#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a crash in the middle of a create does not revive a deleted inode
# Nodes: 2
# Stack: dlm
# Fs: gfs2
# Topology: stack-kernel-defaults
# Selection: nightly
# Clock: auto
# The first unmount writes the inodes in place, and the second drops their locks.
node1 'mkdir /mnt/new /mnt/old && (cd /mnt/old && touch $(seq 60)) && umount /mnt && mount /dev/shared0 /mnt'
node1 'rm -r /mnt/old && umount /mnt && mount -o commit=1 /dev/shared0 /mnt && touch /mnt/new/first'
# A create takes the locks of the new inode between its first two transactions.
fault hold --before LOOKUP --from node1
node1 'cd /mnt/new; touch $(seq 40) </dev/null >/dev/null 2>&1 &'
wait_fault 30
sleep 4 # the commit
fault kill node1
heal
expect first node2 'ls /mnt/new'

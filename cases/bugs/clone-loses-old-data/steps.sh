#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: with data=writeback, a power cut after a small write to a clone loses none of the existing data around the write
# Clock: auto
# Nodes: 2
node1 'umount /mnt; mount -t ocfs2 -o data=writeback /dev/shared0 /mnt'
node1 'xfs_io -f -c "pwrite -q -S 65 0 8m" /mnt/source; sync; cp --reflink=always /mnt/source /mnt/clone; sync'
# The write stores the same bytes that the clone already has. The fsync of another file commits the journal.
node1 'xfs_io -c "pwrite -q -S 65 4m 4k" /mnt/clone; xfs_io -f -c "pwrite -q 0 4k" -c fsync /mnt/other'
fault kill node1
node2 'cmp /mnt/source /mnt/clone'

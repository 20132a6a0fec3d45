#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the first mount after a crash of GFS2 succeeds, also if the disk takes longer for writes than for reads
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
# Each node is the only mounter in its turn, so both get the first journal.
nodes 'umount /mnt'
node1 'mount /dev/shared0 /mnt; echo synced >/mnt/f; sync /mnt/f'
fault kill node1
fault disk-delay node2 --writes --by 5s
# After a withdraw, the mount would use freed memory, and crash in various places.
node2 'mount -o errors=panic /dev/shared0 /mnt'
heal
node2 'dmesg | grep "jid=0: Replaying journal"'
expect synced node2 'cat /mnt/f'

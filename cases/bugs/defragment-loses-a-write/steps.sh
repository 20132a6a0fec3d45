#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a file keeps an asynchronous direct write that is on its way while it is defragmented
# Nodes: 1
# Only an extent that is shorter than its file is moved.
node1 'xfs_io -fd -c "truncate 1m" -c "pwrite -q -S 0x61 -b 64k 0 64k" /mnt/f'
place() { node1 'xfs_io -c fiemap /mnt/f'; }
before=$(place)

# A loop device with direct I/O writes its file asynchronously.
loop=$(node1 'modprobe loop; losetup --direct-io=on --find --show /mnt/f')
expect 1 node1 "losetup -nO DIO $loop"
node1 sync
fault disk-delay node1 --by 3s --writes --data
node1 "xfs_io -d -c 'pwrite -q -S 0x62 0 4k' $loop & sleep 1; defragfs.ocfs2 /mnt/f; wait \$!"
heal
node1 "losetup -d $loop"
[ "$(place)" != "$before" ]
expect '4096*62 61440*61 983040*00' node1 'sync; echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'

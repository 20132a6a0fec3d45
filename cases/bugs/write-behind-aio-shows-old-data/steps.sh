#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a write past EOF leaves zeros before it while an asynchronous direct write into the same new cluster is in flight
# Nodes: 1
# Format: -b 4096 -C 65536
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" /mnt/old; rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'

# A loop device with direct I/O writes its file asynchronously.
loop=$(node1 'truncate -s 8k /mnt/f; modprobe loop; losetup --direct-io=on --find --show /mnt/f')
expect 1 node1 "losetup -nO DIO $loop"
node1 sync
fault disk-delay node1 --by 2s --writes --data
node1 "xfs_io -d -c 'pwrite -q -S 0x61 0 4k' $loop & sleep 1; xfs_io -c 'pwrite -q -S 0x62 32k 4k' /mnt/f; wait \$!"
heal
node1 "losetup -d $loop"
expect '4096*61 28672*00 4096*62' node1 'sync; echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'

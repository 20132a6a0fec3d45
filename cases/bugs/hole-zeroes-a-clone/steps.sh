#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: punching a hole that extends past EOF does not change a clone of the file
# Nodes: 1
# Format: -b 4096 -C 4096
node1 'cd /mnt; xfs_io -f -c "pwrite -q -S 0x61 0 10k" -c fsync f; cp --reflink=always f g; xfs_io -c "fpunch 0 101k" f'
expect '10240*00' node1 'sync; echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/f | xargs'
expect '10240*61' node1 'o2work runs /mnt/g | xargs'

# A hole that starts past EOF copies nothing, so it needs no free space. The file still grows with zeros.
node1 'cd /mnt; xfs_io -f -c "pwrite -q -S 0x61 0 10k" -c fsync p; cp --reflink=always p q'
extents=$(node1 'xfs_io -c fiemap /mnt/p')
node1 'xfs_io -c "fpunch 11k 101k" -c "fpunch 2m 1k" /mnt/p'
[ "$(node1 'xfs_io -c fiemap /mnt/p')" = "$extents" ]
expect '10240*61 10240*00' node1 'truncate -s 20k /mnt/p; sync; echo 3 >/proc/sys/vm/drop_caches; o2work runs /mnt/p | xargs'
expect '10240*61' node1 'o2work runs /mnt/q | xargs'

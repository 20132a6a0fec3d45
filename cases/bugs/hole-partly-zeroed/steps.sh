#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: all data of a direct write into a hole can be read back
# Nodes: 2
# Format: -b 1024 -C 65536
node1 'truncate -s 1M /mnt/f && xfs_io -f -c "pwrite -q -S 0x61 0 4k" /run/p'
node1 'dd if=/run/p of=/mnt/f bs=4k seek=2 count=1 oflag=direct conv=notrunc 2>/dev/null && sync'
expect '4096*61' node2 'dd if=/mnt/f of=/run/p bs=4k skip=2 count=1 2>/dev/null && o2work runs /run/p | xargs'

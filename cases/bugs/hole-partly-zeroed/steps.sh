#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: all data of a direct write into a hole can be read back
# Nodes: 2
# Format: -b 1024 -C 65536
node1 'truncate -s 1M /mnt/f && dd if=/dev/urandom of=/run/p bs=4k count=1 2>/dev/null'
node1 'dd if=/run/p of=/mnt/f bs=4k seek=2 count=1 oflag=direct conv=notrunc 2>/dev/null && sync'
wanted=$(node1 'md5sum </run/p')
expect "$wanted" node2 'dd if=/mnt/f bs=4k skip=2 count=1 2>/dev/null | md5sum'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a buffered write from an unreadable page leaves an uncached block unchanged
# Nodes: 1
# Clock: auto
node1 'xfs_io -fd -c "pwrite -q -S 0x61 0 8k" /mnt/f'
expect EFAULT node1 'echo write /mnt/f 4k 4k 0x62 0 | o2work syscalls'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[8192*61]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'

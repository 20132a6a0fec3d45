#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: OCFS2_IOC_MOVE_EXT moves an extent to its goal if the goal is free
# Nodes: 1
# Format: -b 4096 -C 4096
# Clock: auto
node1 "xfs_io -f -c 'pwrite -q 0 4k' -c fsync /mnt/file"
expect complete=1 node1 'echo move /mnt/file 0 4k 80000 1m 0 | o2work syscalls'
expect physical=327680000 node1 'echo fiemap /mnt/file | o2work syscalls'

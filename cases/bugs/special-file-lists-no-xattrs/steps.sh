#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: listxattr returns the xattrs of a FIFO
# Nodes: 1
# Clock: auto
node1 'mkfifo /mnt/fifo && setfattr -n trusted.a -v 1 /mnt/fifo'
expect names=trusted.a node1 'echo listxattr /mnt/fifo | o2work syscalls'

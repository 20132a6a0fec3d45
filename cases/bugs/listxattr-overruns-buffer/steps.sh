#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: listxattr fails with ERANGE if its buffer holds only the names that are in the inode
# Nodes: 1
# Clock: auto
# Each name takes 40 bytes of the list. The first three are in the inode, and the others in a block.
node1 'touch /mnt/file'
expect 'ok done=12' node1 'echo "repeat 12 setxattr /mnt/file user.%{39} 8 0x61" | o2work syscalls'
expect ERANGE node1 'echo listxattr /mnt/file 120 | o2work syscalls'

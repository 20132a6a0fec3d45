#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: listxattr lists the first extended attribute of a file, which another node has set
# Nodes: 2
# Selection: nightly
node1 'touch /mnt/f'
node2 'setfattr -n user.colour -v red /mnt/f'
# getfattr would refresh the inode with lstat() first.
expect colour node1 'attr -q -l /mnt/f'

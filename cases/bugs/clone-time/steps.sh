#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the mtime that cloning a range into a file sets survives the last umount
# Nodes: 1
node1 'cd /mnt; xfs_io -f -c "pwrite -q 0 1m" source; cp source file; touch -d @978307200 file; sync'
node1 'xfs_io -c "reflink /mnt/source" /mnt/file'
time=$(node1 'stat -c %.Y /mnt/file')
node1 'umount /mnt; mount -t ocfs2 /dev/shared0 /mnt'
expect "$time" node1 'stat -c %.Y /mnt/file'

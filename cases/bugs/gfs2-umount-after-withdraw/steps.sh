#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node can unmount a GFS2 volume from which it has withdrawn
# Nodes: 2
# Fs: gfs2
node1 'mkdir /mnt/d && echo kept >/mnt/d/file && sync'
expect_report 'about to withdraw'
# The write returns when the node has left the lockspace.
node1 'echo 1 >/sys/fs/gfs2/lab:volume0/withdraw'
node1 umount /mnt
expect kept node2 cat /mnt/d/file
# The audit needs a clean journal, which the withdraw does not leave.
node1 mount -t gfs2 /dev/shared0 /mnt

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: on GFS2, a device file has the same device number on every node
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'mknod /mnt/null c 1 3'
expect 1:3 node2 'stat -c %t:%T /mnt/null'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fsync makes the flags of a GFS2 file durable
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node2 'mount -o remount,commit=600 /mnt; touch /mnt/f; sync'
node2 'chattr +A /mnt/f; sync /mnt/f'
fault kill node2
expect 'ok flags=0x80' node1 'echo getflags /mnt/f | o2work syscalls'

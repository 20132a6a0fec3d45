#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a GFS2 quota counts the blocks that root writes to a user's file
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'mount -o remount,quota=on /mnt; touch /mnt/f; chown 7 /mnt/f'
node1 'head -c 64K /dev/zero >>/mnt/f; sync'
expect bytes=69632 node1 'echo getquota /dev/shared0 USRQUOTA 7 | o2work syscalls | grep -o "bytes=[0-9]*"'

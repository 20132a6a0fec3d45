#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: GFS2 counts the blocks of a user with quota=account
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'mount -o remount,quota=account /mnt; chmod 777 /mnt'
node1 'echo as 7 write /mnt/f 0 64k 1 | o2work syscalls; sync'
expect bytes=69632 node1 'echo getquota /dev/shared0 USRQUOTA 7 | o2work syscalls | grep -o "bytes=[0-9]*"'

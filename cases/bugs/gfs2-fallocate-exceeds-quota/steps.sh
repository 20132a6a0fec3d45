#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fallocate on GFS2 fails for a user who is above the hard limit
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'mount -o remount,quota=on /mnt; head -c 1M /dev/zero >/mnt/f; chown 7 /mnt/f; sync; setquota -u 7 0 512 0 0 /mnt'
expect EDQUOT node1 'echo as 7 fallocate /mnt/f 0 1m 2m | o2work syscalls'

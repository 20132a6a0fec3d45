#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: one process can mount GFS2 and remount it read-only
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'umount /mnt'
expect 'ok value=0 done=1' node1 'm="mount /dev/shared0 /mnt gfs2"
  echo "repeat 1 $m 0 acl ; $m MS_REMOUNT+MS_RDONLY acl ; $m MS_REMOUNT acl" | o2work syscalls'

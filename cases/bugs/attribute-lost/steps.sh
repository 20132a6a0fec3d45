#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a file keeps all its extended attributes when they no longer fit into one block
# Nodes: 1
# The first few attributes are stored in the inode, so user.a20 is in the attribute block. The loop resizes user.a20 after adding each
# new attribute, so that resizing user.a20 is the last change before the attribute block is full.
node1 'cd /mnt; touch file
  for i in $(seq 60); do
    setfattr -n user.a$i -v $(printf %060d 0) file
    [ $i -lt 40 ] || getfattr -n user.a20 file >/dev/null || exit 1
    [ $i -lt 40 ] || setfattr -n user.a20 -v $(printf %0$((68 + 8 * (i % 2)))d 0) file
  done'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fsck.ocfs2 finds no error after the value of an extended attribute has shrunk and grown again
# Nodes: 1
# 60 attributes overflow their block and move to buckets. Only a bucket records the total length of its names and values.
node1 'touch /mnt/file
  for i in $(seq 60); do setfattr -n user.a$i -v $(printf %060d 0) /mnt/file; done
  for size in 76 68 76 68 76; do setfattr -n user.a20 -v $(printf %0${size}d 0) /mnt/file; done'

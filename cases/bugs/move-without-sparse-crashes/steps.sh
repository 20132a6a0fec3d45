#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: without sparse files, moving the middle of an extent works when the extent list has one free record
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The inode has 19 extent records. The first move adds one and each further move adds two, so the last move finds one free.
fuzz_program <<EOF
volume ocfs2 nodes=1 block=512 cluster=4096 features=nosparse,nounwritten,norefcount
node1 write a offset=0 length=131072 byte=0x61
$(for cluster in $(seq 0 2 18); do echo "node1 move-extents a offset=$((cluster * 4096)) length=4096 goal=52428800"; done)
EOF

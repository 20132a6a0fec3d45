#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: without sparse files, truncated data reads as zeros after the file has grown again
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# One file each grows by truncate, by a buffered write and by a direct write.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=8192 features=nosparse,nounwritten,norefcount
node1 direct-write a offset=0 length=8192 byte=0x61
node1 truncate a size=5000
node1 evict a
node1 truncate a size=8192
node1 write b offset=0 length=8192 byte=0x62
node1 fsync b
node1 truncate b size=5000
node1 evict b
node1 write b offset=7000 length=100 byte=0x63
node1 direct-write s/c offset=0 length=8192 byte=0x64
node1 truncate s/c size=5000
node1 direct-write s/c offset=7168 length=512 byte=0x65
EOF

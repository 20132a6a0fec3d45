#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: data survives a power cut after syncfs, even if the journal had nothing left to commit
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The fsync of b commits the transaction of the write to a, but does not write the data of a.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096 options=data=writeback,barrier=1
node1 write a offset=0 length=8192 byte=0x61
node1 write b offset=0 length=8192 byte=0x62
node1 fsync b
node1 syncfs
power-cut lose-percent=100
EOF

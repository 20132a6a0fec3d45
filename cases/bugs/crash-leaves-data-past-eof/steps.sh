#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the range after the previous EOF reads as zeros when a file is extended after a power cut
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The data of the direct write reaches the disk, but the new size does not.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096
node1 write a offset=8192 length=512 byte=0x61
node1 fsync a
node1 direct-write a offset=8192 length=8192 byte=0x62
power-cut
node1 truncate a size=16384
EOF

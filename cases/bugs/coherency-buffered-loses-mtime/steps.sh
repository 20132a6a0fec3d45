#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: with coherency=buffered, the mtime of a direct overwrite survives an unmount
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 options=coherency=buffered
node1 write a offset=0 length=8192 byte=0x61
node1 set-mtime a seconds=1000000000
node1 direct-write a offset=0 length=4096 byte=0x62
node1 remount
EOF

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a file that one node has made immutable cannot be removed, renamed or replaced on another
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# Node 2 makes no stat() first, which would refresh its cached flags.
fuzz_program <<'EOF'
volume ocfs2 nodes=2
node2 write a offset=0 length=512 byte=0x61
node2 write b offset=0 length=512 byte=0x62
node2 write s/c offset=0 length=512 byte=0x63
node2 write s/d offset=0 length=512 byte=0x64
node1 immutable a on=1
node1 immutable b on=1
node1 immutable s/c on=1
node2 unlink a
node2 rename s/c source=s/d
node2 rename s/d source=b
EOF

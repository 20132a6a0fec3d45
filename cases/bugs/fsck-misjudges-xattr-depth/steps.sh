#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fsck.ocfs2 accepts a file with two fragmented xattr values
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# Each value grows after another allocation, so it needs a second extent and an extent block.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=1024 cluster=4096
node1 set-xattr a index=7 length=36992 byte=0x61
node1 set-xattr b index=0 length=65160 byte=0x62
node1 set-xattr a index=7 length=47918 byte=0x63
node1 set-xattr a index=2 length=11538 byte=0x64
node1 write a offset=0 length=1024 byte=0x65
node1 set-xattr a index=2 length=62850 byte=0x66
EOF

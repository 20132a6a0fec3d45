#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a reflink that finds no space for the xattrs leaves the volume writable
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The xattrs need a tree with clusters of its own, which the reflink cannot allocate.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096 options=localalloc=0
node1 set-xattr a index=0 length=64 byte=0x61 count=100 stride=1
node1 fill free=0
node1 reflink b source=a
EOF

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: without sparse files, a clone into a file or past its end does not crash the node
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096 features=nosparse,nounwritten,refcount
node1 write a offset=0 length=16384 byte=0x61
node1 write b offset=0 length=16384 byte=0x62
node1 clone-range b source=a offset=4096 length=4096 from=0
node1 clone-range b source=a offset=32768 length=4096 from=0
node1 clone-range b source=a offset=16384 length=8192 from=0
node1 clone s/c source=a
node1 write s/c offset=4096 length=100 byte=0x63
EOF

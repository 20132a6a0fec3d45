#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a write to a preallocated extent reaches the disk after the extent was moved and cloned
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The move leaves a page that is mapped to the unwritten cluster. The clone makes the write allocate another cluster.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096
node1 write s/c offset=0 length=28672 byte=0x61
node1 clone-range b source=s/c offset=57344 length=8192 from=16384
node1 fallocate b offset=0 length=512
node1 unlink s/c
node1 reflink s/c source=b
node1 move-extents s/c offset=0 length=8192 goal=47972352
node1 clone-range a source=s/c offset=0 length=16384 from=0
node1 write s/c offset=0 length=512 byte=0x3c
EOF

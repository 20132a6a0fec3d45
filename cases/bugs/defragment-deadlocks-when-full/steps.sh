#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: OCFS2_IOC_MOVE_EXT returns on a full volume
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096
node1 write a offset=0 length=20998 byte=0x61
node1 fill free=0
node1 defragment a offset=0 length=8192 threshold=4194304
EOF

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: FICLONERANGE succeeds if it has copied a whole file with inline data
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096
node1 write a offset=0 length=100 byte=0x61
node1 clone-range b source=a offset=0 length=100 from=0
EOF

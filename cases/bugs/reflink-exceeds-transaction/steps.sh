#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a file with 41 xattrs of 132 bytes can be reflinked with a journal of 4 MiB
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096
node1 set-xattr a index=26 length=132 byte=0x01 count=41 stride=1
node1 reflink b source=a
EOF

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a volume passes fsck after an inline file with an xattr has been cloned
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096
node1 set-xattr a index=0 length=22 byte=0x61
node1 write a offset=0 length=512 byte=0x62
node1 clone b source=a
EOF

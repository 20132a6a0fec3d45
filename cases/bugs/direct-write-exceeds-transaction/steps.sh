#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a direct write can fill many holes of a fragmented file
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=16384 features=noappend-dio
node1 write a offset=0 length=16384 byte=0x61 count=200 stride=49152
node1 direct-write a offset=212480 length=2933248 byte=0x62
EOF

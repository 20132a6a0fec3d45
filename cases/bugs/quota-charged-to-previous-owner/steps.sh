#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node that has a file cached charges its quota to the owner that another node has set
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=2 features=usrquota
node1 write b offset=0 length=512 byte=0x7f
node2 chown b uid=1000
remove-all
EOF

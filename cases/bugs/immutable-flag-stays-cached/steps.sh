#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a file can be opened for writing once another node has cleared its immutable flag
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=2
node1 acl a
node2 immutable a on=1
node1 immutable a on=0
node2 access a write=1
EOF

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node sees the changes that another node makes to a new refcount tree
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The dedupe covers only holes, so node 1 creates the refcount tree of a and never locks it.
fuzz_program <<'EOF'
volume ocfs2 nodes=2 block=4096 cluster=4096
node1 write a offset=49152 length=512 byte=0x61
node1 dedupe a source=a offset=0 length=12288 from=20480
node2 write b offset=0 length=4096 byte=0x62
node2 clone-range a source=b offset=61440 length=4096 from=0
remove-all
EOF

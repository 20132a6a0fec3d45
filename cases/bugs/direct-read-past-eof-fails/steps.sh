#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: without sparse files, a direct read that ends past EOF returns the data up to EOF
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 features=nosparse
node1 write a offset=0 length=8192 byte=0x61
node1 direct-read a offset=0 length=24576
EOF

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: writeback succeeds after a direct write past EOF that ran during an AIO write to the last page
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The second direct write zeroes the rest of the first page in the page cache, which the held write then cannot invalidate.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=1024 cluster=65536 features=nosparse,nounwritten,norefcount
node1 write a offset=0 length=3072 byte=0x61
node1 fsync a
node1 held-write a offset=0 length=2048 byte=0x62
node1 aio-write a offset=65536 length=512 byte=0x63
EOF

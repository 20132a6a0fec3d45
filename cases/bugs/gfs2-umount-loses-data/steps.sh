#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a clean unmount of GFS2 writes back dirty pages that no journal flush covers
# Nodes: 2
# Volumes: 2
# Ready: configured
# Fs: gfs2
# Selection: nightly
fuzz_program <<'EOF'
volume gfs2 nodes=1 block=4096
node1 write a offset=0 length=8192 byte=0x61
node1 fsync a
node1 mmap-write a offset=0 length=512 byte=0x62
node1 remount
EOF
fuzz_program <<'EOF'
volume gfs2 nodes=1 block=4096 options=data=writeback
node1 write a offset=0 length=8192 byte=0x61
node1 fsync a
node1 write a offset=0 length=512 byte=0x63
node1 remount
EOF

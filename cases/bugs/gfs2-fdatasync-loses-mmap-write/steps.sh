#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fdatasync on GFS2 commits the blocks that a store through a mapping has allocated
# Nodes: 2
# Volumes: 2
# Ready: configured
# Fs: gfs2
# Selection: nightly
fuzz_program <<'EOF'
volume gfs2 nodes=1 block=4096
node1 direct-write a offset=8192 length=512 byte=0x61
node1 mmap-write a offset=0 length=512 byte=0x62
node1 fsync a data-only=1
power-cut
EOF

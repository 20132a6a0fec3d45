#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a crash exposes no stale disk data in a hole of a GFS2 file that was written through a mapping
# Nodes: 2
# Volumes: 2
# Ready: configured
# Fs: gfs2
# Selection: nightly
# The synchronous append to b commits the allocation for a.
fuzz_program <<'EOF'
volume gfs2 nodes=1 block=4096
node1 truncate a size=28672
node1 mmap-write a offset=20480 length=1024 byte=0x61
node1 append b length=1 sync=2 byte=0x62
power-cut
EOF

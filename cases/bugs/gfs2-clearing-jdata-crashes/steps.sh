#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: data journaling can be turned off for a GFS2 file that was just written, and a replay does not undo later writes
# Nodes: 2
# Volumes: 2
# Ready: configured
# Fs: gfs2
# Selection: nightly
fuzz_program <<'EOF'
volume gfs2 nodes=1 block=4096
node1 journal-data a on=1
node1 write a offset=0 length=8192 byte=0x61
node1 journal-data a on=0
node1 write a offset=0 length=8192 byte=0x62
node1 fsync a
power-cut
EOF

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a GFS2 node can go on writing a file after another node has turned on data journaling for it
# Nodes: 2
# Volumes: 2
# Ready: configured
# Fs: gfs2
# Selection: nightly
# The stat avoids gfs2-write-keeps-mtime.
fuzz_program <<'EOF'
volume gfs2 nodes=2 block=4096
node2 write a offset=0 length=4096 byte=0x61
node1 journal-data a on=1
node2 stat a
node2 write a offset=0 length=61 byte=0x62
EOF

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: overwritten data on GFS2 survives a power cut after syncfs or fsync, even if the journal had nothing to commit
# Nodes: 2
# Volumes: 2
# Ready: configured
# Fs: gfs2
# Selection: nightly
# A direct write changes no timestamp on GFS2, so it starts no transaction.
fuzz_program <<'EOF'
volume gfs2 nodes=1 block=4096
node1 write a offset=0 length=12288 byte=0x61
node1 syncfs
node1 direct-write a offset=0 length=512 byte=0x62
node1 syncfs
power-cut lose-percent=100
EOF
fuzz_program <<'EOF'
volume gfs2 nodes=1 block=4096
node1 write a offset=0 length=12288 byte=0x61
node1 syncfs
node1 direct-write a offset=0 length=512 byte=0x63
node1 fsync a
power-cut lose-percent=100
EOF

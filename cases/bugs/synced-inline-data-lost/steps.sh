#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the synced data of an inline file survives a power cut after the file has grown, also with data=writeback
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The second write moves the inline data to a cluster and commits that, but writes back only its own page.
# An unpatched kernel ignores RWF_DSYNC (see dsync-write-lost), so there the fsync of another file causes the commit.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=4096 cluster=4096 options=data=writeback
node1 write a offset=0 length=512 byte=0x61
node1 fsync a
node1 write a offset=65536 length=512 sync=1 byte=0x62
node1 write b offset=0 length=512 byte=0x63
node1 fsync b
power-cut
EOF

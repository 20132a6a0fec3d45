#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the quota is right after two crashes, if the first has left a deleted file to the recovery
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
# The bug did not show without the fill, without data=writeback, or without the file b of the same owner.
fuzz_program <<'EOF'
volume ocfs2 nodes=1 block=1024 cluster=4096 features=usrquota options=data=writeback
node1 chown b uid=1000
node1 write b offset=0 length=3189 byte=0x61
node1 fill free=491520 in-pieces-of=4096
node1 chown a uid=1000
node1 write a offset=0 length=3189 byte=0x62
node1 unlink a keep-open=1
node1 syncfs
power-cut
node1 append b length=1 byte=0x63
node1 fsync b
power-cut
EOF

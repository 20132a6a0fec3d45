#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a volume with quotas can be unmounted after its disk has started to fail reads
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=2 block=4096 cluster=4096 features=noappend-dio,usrquota options=data=writeback
node2 direct-write a offset=0 length=512 byte=0x01
node2 fail-reads
EOF

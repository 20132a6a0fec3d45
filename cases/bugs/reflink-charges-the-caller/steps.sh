#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a reflink that root makes of a user's file is charged to the quota of that user
# Nodes: 2
# Volumes: 2
# Ready: configured
# Selection: nightly
fuzz_program <<'EOF'
volume ocfs2 nodes=1 features=usrquota
node1 chown a uid=1000
node1 reflink b source=a
EOF

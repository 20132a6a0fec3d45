#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: truncate and fallocate by a user remove the setuid bit of a GFS2 file
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'cd /mnt; seq 5000 | tee cut >punched; chmod 4777 cut punched'
node1 'cd /mnt; setpriv --reuid 7 --regid 7 --clear-groups sh -c "truncate -s 100 cut && fallocate -p -l 100 punched"'
expect 'modes: 777 777' node1 'echo modes: $(stat -c %a /mnt/cut /mnt/punched)'

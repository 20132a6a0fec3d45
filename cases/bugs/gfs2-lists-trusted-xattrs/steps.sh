#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: GFS2 hides the names of trusted xattrs from a user
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'touch /mnt/f; setfattr -n trusted.a -v b /mnt/f'
expect 'trusted names: 0' node1 'echo trusted names: $(setpriv --reuid 7 --regid 7 --clear-groups getfattr -m - /mnt/f 2>&1 | grep -c ^trusted)'

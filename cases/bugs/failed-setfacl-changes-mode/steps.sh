#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a setfacl that fails on a full volume leaves the mode unchanged
# Nodes: 1
# Clock: auto
# Selection: nightly
node1 'cd /mnt; touch file rest; chmod 700 file; ! xfs_io -f -c "falloc 0 1t" filler; ! cat /dev/zero >rest'
# An ACL of this size needs a cluster of its own.
refuse node1 'setfacl -m "$(seq -s, -f u:%g:r 40)" /mnt/file'
node1 'rm /mnt/filler /mnt/rest; umount /mnt && mount -t ocfs2 /dev/shared0 /mnt'
expect 700 node1 'stat -c %a /mnt/file'

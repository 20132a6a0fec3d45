#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fsck.ocfs2 accepts a volume with a file whose two halves share their clusters
# Nodes: 1
# Selection: nightly
node1 'xfs_io -f -c "pwrite -q -S 0x61 0 2m" -c fsync -c "dedupe -q /mnt/f 0 1m 1m" /mnt/f'
expect '2097152*61' node1 'o2work runs /mnt/f | xargs'
# The audit at the end of the case runs fsck.ocfs2.

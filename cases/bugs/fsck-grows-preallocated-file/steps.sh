#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fsck.ocfs2 accepts a file with space that fallocate has reserved past EOF
# Nodes: 1
# Selection: nightly
node1 'xfs_io -f -c "pwrite -q 0 8k" -c "falloc -k 0 1m" /mnt/file'
expect 8192 node1 'stat -c %s /mnt/file'
# The audit at the end of the case runs fsck.ocfs2.

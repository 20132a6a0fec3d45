#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a snapshot of a file with space preallocated past EOF can be truncated
# Nodes: 1
node1 'cd /mnt; head -c 64k /dev/urandom >file; fallocate -n -o 64k -l 64k file; o2work call reflink file snapshot'
# Remove the original, because fsck.ocfs2 reports any space past EOF as a wrong file size.
node1 'cd /mnt; rm file; sync; truncate -s 0 snapshot'

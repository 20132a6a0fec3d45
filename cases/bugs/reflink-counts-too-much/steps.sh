#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a snapshot of a file with space reserved behind its end can be truncated
# Nodes: 1
node1 'cd /mnt; head -c 64k /dev/urandom >file; fallocate -n -o 64k -l 64k file; o2work call reflink file snapshot'
# The original goes, as fsck.ocfs2 takes any space behind the end of a file for a wrong size.
node1 'cd /mnt; rm file; sync; truncate -s 0 snapshot'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: lockdep reports nothing when a file is cloned
# Nodes: 1
# Selection: nightly
node1 'xfs_io -f -c "pwrite -q 0 64k" /mnt/source && cp --reflink=always /mnt/source /mnt/clone'
node1 'o2work call reflink /mnt/source /mnt/snapshot'
# An inherited ACL is written inside the transaction that creates the file.
node1 'mkdir /mnt/dir && setfacl -d -m u:1:r /mnt/dir && cp --reflink=always /mnt/source /mnt/dir/clone'
node1 'o2work call reflink /mnt/source /mnt/dir/snapshot'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: lockdep reports nothing when a file is cloned
# Nodes: 1
# Selection: nightly
node1 'xfs_io -f -c "pwrite -q 0 64k" /mnt/source && cp --reflink=always /mnt/source /mnt/clone'

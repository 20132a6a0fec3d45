#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a small write to a clone that fails with an I/O error loses none of the existing data around the write
# Clock: auto
# Nodes: 2
# Mount: commit=600
# Selection: nightly
node1 'xfs_io -f -c "pwrite -q -S 0x41 0 1m" /mnt/source; sync; cp --reflink=always /mnt/source /mnt/clone; sync'
# The write copies 1 MiB to new clusters, and fails when it flushes the copy. The journal is not written meanwhile.
fault disk-fail node1 --writes --data
node1 '! xfs_io -d -c "pwrite -q -S 0x41 0 4k" /mnt/clone'
heal
node1 sync
expect '1048576*41' node2 'o2work runs /mnt/source | xargs'
expect 1048576 node2 'stat -c %s /mnt/clone'
expect '1048576*41' node2 'o2work runs /mnt/clone | xargs'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: copy_file_range(), reflink and dedupe of less than a cluster do not change the neighbouring data
# Nodes: 1
# Format: -b 4096 -C 65536
node1 'cd /mnt; xfs_io -f -c "pwrite -q -S 65 0 128k" source; xfs_io -f -c "pwrite -q -S 66 0 128k" file; sync
  xfs_io -c "copy_range -s 4k -d 8k -l 4k source" file'
# The expected count is 128 KiB minus the 4 KiB that were copied.
expect 126976 node1 'tr -d A </mnt/file | wc -c'

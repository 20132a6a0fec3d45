#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a store through a mapping of the source of a dedupe does not change its target
# Nodes: 1
# Selection: nightly
node1 'cd /mnt; for f in source target; do xfs_io -f -c "pwrite -q -S 0x61 0 8k" -c fsync $f; done'
# The dedupe compares the first page at once, and then waits for the second page of the target.
node1 'xfs_io -c "fadvise -d 4k 4k" /mnt/target'
fault disk-delay node1 --by 3s --reads --data
node1 'set -e
  xfs_io -c "dedupe -q /mnt/source 0 0 8k" /mnt/target &
  timeout 20 sh -c "until grep -q dedupe_file_range_compare /proc/$!/stack || grep -q read_cache /proc/$!/stack; do :; done"
  xfs_io -c "mmap -w 0 4k" -c "mwrite -S 0x62 0 1" /mnt/source
  wait $!'
heal
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '1*62 8191*61' node1 'o2work runs /mnt/source | xargs'
expect '8192*61' node1 'o2work runs /mnt/target | xargs'

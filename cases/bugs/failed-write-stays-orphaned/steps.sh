#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a direct write that fails with ENOSPC frees the space that it has allocated
# Nodes: 1
node1 'dd if=/dev/zero of=/mnt/d bs=1M count=1 conv=fsync' # a file with inline data would be written through the page cache
node1 'xfs_io -f -c "falloc 0 8m" /mnt/spare
  for size in 64m 8m 1m 64k 4k; do while xfs_io -f -c "falloc 0 $size" /mnt/fill$((n += 1)); do :; done; done 2>/dev/null
  rm /mnt/spare; sync'
node1 '! dd if=/dev/zero of=/mnt/d bs=16M seek=1 count=1 oflag=direct conv=notrunc'
wait_until 10 node1 'sync; df /mnt; [ "$(df --output=avail /mnt | tail -n 1)" -gt 4096 ]'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a direct write that fails with ENOSPC frees the space that it has allocated, even if the last cluster of the file is shared
# Nodes: 1
# Format: -b 4096 -C 4096
# Selection: nightly
node1 'xfs_io -f -c "pwrite -q -S 0x61 0 14k" -c fsync /mnt/source; xfs_io -f -c "reflink -q /mnt/source" /mnt/clone'
node1 'xfs_io -f -c "falloc 0 1m" /mnt/spare
  for size in 64m 8m 1m 64k 4k; do while xfs_io -f -c "falloc 0 $size" /mnt/fill$((n += 1)); do :; done; done 2>/dev/null
  rm /mnt/spare; sync'
node1 '! dd if=/dev/zero of=/mnt/clone bs=16M seek=1 count=1 oflag=direct conv=notrunc' # Linux 6.1 reports EIO instead of ENOSPC
node1 'cmp /mnt/source /mnt/clone'
expect 'the clone has 16 KiB.' node1 'echo "the clone has $(du -k /mnt/clone | cut -f1) KiB."'

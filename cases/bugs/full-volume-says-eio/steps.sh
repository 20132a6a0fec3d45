#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a direct write to a full volume fails with ENOSPC
# Nodes: 2
# The file gets an extent before the volume is full, because a file with inline data is written through the page cache.
node1 dd if=/dev/zero of=/mnt/d bs=1M count=1 conv=fsync
for node in node2 node1; do # each node has reserved some space
  "$node" 'for size in 64m 8m 1m 64k 4k; do
      while xfs_io -f -c "falloc 0 $size" /mnt/$(hostname)$((n += 1)); do :; done
      rm /mnt/$(hostname)$n; sync # it may have got a part
    done 2>/dev/null'
done
expect 'No space left on device' node1 'dd if=/dev/zero of=/mnt/d bs=1M seek=1 count=32 oflag=direct conv=notrunc 2>&1 || :'

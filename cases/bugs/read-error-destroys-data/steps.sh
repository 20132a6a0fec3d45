#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: CoW and defragmentation fail on a read error, and lose neither data nor clusters
# Nodes: 1
# Selection: nightly
# The defragmenter moves an extent only if the extent is shorter than its file.
node1 'set -e; cd /mnt
  for f in moved source /run/moved /run/clone; do xfs_io -f -c "pwrite -q -S 0x61 -b 256k 0 256k" -c fsync $f; done
  truncate -s 4m moved /run/moved
  for f in first clone; do xfs_io -f -c "reflink -q source" $f; done'

# Both operations succeed once, so that their metadata is cached and only data reads fail.
node1 'defragfs.ocfs2 /mnt/moved'
node1 'xfs_io -c "pwrite -q -S 0x61 0 4k" /mnt/first; sync'

# The copy fails at 128k, with a dirty page before that offset and one after it.
node1 'set -e; cd /mnt
  for f in moved clone; do cmp $f /run/$f; xfs_io -c "fadvise -d 128k 128k" $f; done
  for f in moved /run/moved; do xfs_io -c "pwrite -q -S 0x62 0 4k" -c "pwrite -q -S 0x62 252k 4k" $f; done'
fault disk-fail node1 --reads --data
node1 'defragfs.ocfs2 /mnt/moved >/run/move.log 2>&1; xfs_io -c "pwrite -q -S 0x61 0 4k" /mnt/clone >/run/write.log 2>&1; true'
heal

# This write is lost if its page is still mapped to a cluster that the file did not get.
node1 'set -e
  for f in /mnt/moved /run/moved /mnt/clone /run/clone; do xfs_io -c "pwrite -q -S 0x63 8k 4k" $f; done
  sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[262144*61]' node1 'echo "[$(o2work runs /mnt/source | xargs)]"'
expect 'moved=intact clone=intact' node1 'for f in moved clone; do
  if cmp -s /mnt/$f /run/$f; then echo $f=intact; else echo $f=damaged; fi; done | xargs'
expect 'Input/output error' node1 'cat /run/move.log'
expect 'Input/output error' node1 'cat /run/write.log'

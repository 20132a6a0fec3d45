#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a file that grows after CoW writes to its new cluster, not to the one that it has left
# Nodes: 1
# Format: -b 1024 -C 65536 --fs-features=refcount
# Selection: nightly
sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'

# The page with EOF stays cached from here on.
node1 'set -e; cd /mnt
  for f in appended extended; do xfs_io -f -c "pwrite -q -S 0x61 0 5k" -c fsync $f; o2work call reflink $f $f.clone; done'

node1 'set -e; cd /mnt
  xfs_io -c "pwrite -q -S 0x62 5k 1k" appended
  xfs_io -c "truncate 16k" extended
  # The clone is now the only owner of the old cluster.
  xfs_io -c "pwrite -q -S 0x63 5k 1k" -c fsync appended.clone'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[5120*61 1024*62]' node1 'echo "[$(o2work runs /mnt/appended | xargs)]"'
expect '[5120*61 1024*63]' node1 'echo "[$(o2work runs /mnt/appended.clone | xargs)]"'
expect '[5120*61 11264*00]' node1 'echo "[$(o2work runs /mnt/extended | xargs)]"'

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/extended)"

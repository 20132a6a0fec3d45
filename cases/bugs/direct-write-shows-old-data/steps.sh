#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the part of a new cluster that a direct write does not cover reads as zeros, and existing data is preserved
# Nodes: 1
# Format: -b 1024 -C 16384
sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'

node1 'cd /mnt; truncate -s 32k f; xfs_io -d -c "pwrite -q -S 0x61 6k 1k" -c "pwrite -q -S 0x62 4k 512" -c "pwrite -q -b 6k -S 0x63 23k 6k" f'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[4096*00 512*62 1536*00 1024*61 16384*00 6144*63 3072*00]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/f)"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: on a volume without sparse files, a direct write of part of a block into an empty file leaves zeros before it
# Nodes: 1
# Format: -b 4096 -C 4096 --fs-features=nosparse,noinline-data,append-dio
sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'

node1 'xfs_io -fd -c "pwrite -q -S 0x61 3584 512" /mnt/f; xfs_io -fd -c "pwrite -q -S 0x62 7680 512" /mnt/g'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[3584*00 512*61]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'
expect '[7680*00 512*62]' node1 'echo "[$(o2work runs /mnt/g | xargs)]"'

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/f /mnt/g)"

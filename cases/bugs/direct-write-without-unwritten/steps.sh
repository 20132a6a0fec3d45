#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: direct writes into holes and past EOF work on a volume with sparse files but without unwritten extents
# Nodes: 1
# Format: -b 4096 -C 65536 --fs-features=nounwritten
# Selection: nightly
sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -f -c "pwrite -q -S 0x6f -b 1m 0 16m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'

# The writes go into a hole, from an allocated cluster into a hole, and past EOF.
node1 'xfs_io -fd -c "truncate 256k" -c "pwrite -q -S 0x61 4k 4k" -c "pwrite -q -S 0x62 -b 8k 60k 8k" -c "pwrite -q -S 0x63 260k 4k" /mnt/f'
# An overwrite is still direct: buffered I/O would accept the misaligned range.
expect 'Invalid argument' node1 'xfs_io -d -c "pwrite -q -b 100 4097 100" /mnt/f 2>&1 || true'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[4096*00 4096*61 53248*00 8192*62 196608*00 4096*63]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/f)"

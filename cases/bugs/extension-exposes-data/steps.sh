#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the range between the previous and the new EOF reads as zeros when a file grows after a buffered write
# Nodes: 1
# Format: -b 1024 -C 65536
sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'

# The append covers half of a block that is past EOF and not cached.
node1 'xfs_io -f -c "pwrite -q -S 0x61 0 5k" /mnt/appended'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
node1 'set -e; cd /mnt
  xfs_io -c "pwrite -q -S 0x62 5k 512" -c "truncate 16k" appended
  xfs_io -f -c "pwrite -q -S 0x61 0 5k" -c "truncate 16k" truncated
  xfs_io -f -c "pwrite -q -S 0x61 0 5k" -c "pwrite -q -S 0x62 7680 512" written'

check_contents() {
  expect '[5120*61 512*62 10752*00]' node1 'echo "[$(o2work runs /mnt/appended | xargs)]"'
  expect '[5120*61 11264*00]' node1 'echo "[$(o2work runs /mnt/truncated | xargs)]"'
  expect '[5120*61 2560*00 512*62]' node1 'echo "[$(o2work runs /mnt/written | xargs)]"'
}
check_contents
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
check_contents

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/appended /mnt/truncated /mnt/written)"

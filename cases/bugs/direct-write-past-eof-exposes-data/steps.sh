#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the head of a new cluster reads as zeros after a direct write past EOF, also if writeback runs during the write
# Nodes: 1
# Format: -b 1024 -C 16384
# Selection: nightly
# A journal commit would wait for the held disk, and could block the writes before they reach the bug.
sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount -o commit=600 /dev/shared0 /mnt'

node1 'xfs_io -f -c "pwrite -q -S 0x61 0 16k" /mnt/f; sync'
fault disk-hang node1 --writes --data
node1 '(xfs_io -d -c "pwrite -q -S 0x62 28k 4k" /mnt/f & echo $! >/run/pid; wait $! && touch /run/done) >/dev/null 2>&1 </dev/null &'
# Start writeback while the write waits for the disk, either for its data or for the zeros before it.
wait_until 20 node1 'stack=/proc/$(cat /run/pid)/stack; head -1 $stack | grep -E "dio_await|blockdev_direct_IO" || grep zeroout $stack'
node1 'timeout 20 xfs_io -c "sync_range -w 0 0" /mnt/f'
heal
wait_until 20 node1 test -e /run/done
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[16384*61 12288*00 4096*62]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/f)"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a write past EOF leaves zeros before it while an asynchronous direct write into the same new cluster is in flight
# Nodes: 1
# Format: -b 4096 -C 65536
# A journal commit would wait for the held disk, and could block the writes before they reach the bug.
sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount -o commit=600 /dev/shared0 /mnt'

# A loop device with direct I/O writes its file asynchronously.
loop=$(node1 'truncate -s 8k /mnt/f; modprobe loop; losetup --direct-io=on --find --show /mnt/f')
expect 1 node1 "losetup -nO DIO $loop"
node1 sync
fault disk-hang node1 --writes --data
node1 "(xfs_io -d -c 'pwrite -q -S 0x61 0 4k' $loop && touch /run/first) >/dev/null 2>&1 </dev/null &"
wait_until 20 node1 '[ $(stat -c %b /mnt/f) -gt 0 ]'
node1 '(xfs_io -c "pwrite -q -S 0x62 32k 4k" /mnt/f & echo $! >/run/pid; wait $! && touch /run/second) >/dev/null 2>&1 </dev/null &'
# Release the first write only when the second has completed or waits for it.
wait_until 20 node1 'test -e /run/second || head -1 /proc/$(cat /run/pid)/stack | grep ocfs2_file_write_iter'
heal
wait_until 20 node1 test -e /run/first -a -e /run/second
node1 "losetup -d $loop"
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[4096*61 28672*00 4096*62]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/f)"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a buffered write from a partly unreadable buffer changes only the bytes that it reports as written
# Nodes: 1
# Format: -b 1024 -C 65536
# Selection: nightly
program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/short_write.c"
copy "$program" node1:/root/short_write
rm "$program"

sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'

# Direct I/O leaves the existing blocks uncached.
node1 'set -e; cd /mnt; truncate -s 64k hole
  for f in existing appended unchanged; do xfs_io -fd -c "pwrite -q -S 0x61 0 4k" $f; done'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
node1 'set -e; cd /mnt
  /root/short_write existing 0 4096 100
  /root/short_write hole 1024 1024 100
  /root/short_write appended 4096 4096 100
  /root/short_write unchanged 0 4096 0'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[100*62 3996*61]' node1 'echo "[$(o2work runs /mnt/existing | xargs)]"'
expect '[1024*00 100*62 64412*00]' node1 'echo "[$(o2work runs /mnt/hole | xargs)]"'
expect '[4096*61 100*62]' node1 'echo "[$(o2work runs /mnt/appended | xargs)]"'
expect '[4096*61]' node1 'echo "[$(o2work runs /mnt/unchanged | xargs)]"'

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/hole)"

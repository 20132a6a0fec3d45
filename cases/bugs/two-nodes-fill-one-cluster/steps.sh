#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: with coherency=buffered, direct writes of two nodes to one new cluster both survive, and overwrites share the rw lock
# Nodes: 2
# Format: -b 1024 -C 65536
# Selection: nightly
sectors() { node1 "xfs_io -c fiemap $*" | awk -F'[ .]+' '$5 { for (s = $4; s <= $5; s += 8) print s }'; }
node1 'xfs_io -fd -c "pwrite -q -S 0x6f -b 1m 0 64m" -c fsync /mnt/old'
stale=$(sectors /mnt/old)
[ -n "$stale" ]
node1 'rm /mnt/old; umount /mnt; mount /dev/shared0 /mnt'

nodes 'umount /mnt; mount -o coherency=buffered /dev/shared0 /mnt'
# The cluster is preallocated so that it is one of the deleted file, whichever node writes first.
node1 'xfs_io -f -c "truncate 1m" -c "falloc 0 64k" /mnt/f'
# The second stat restores the shared lock after the read has updated the atime.
nodes 'xfs_io -d -c "pread -q 0 4k" /mnt/f; stat /mnt/f'
nodes 'printf "[MW]000000%016x" "$(stat -c %i /mnt/f)" >/run/locks'

# The slow link makes both nodes request the inode lock before either gets it. That has happened only if both still held the
# inode lock (type M) and the rw lock (type W) at level 3, which is PR, when they started.
fault delay node1 node2 --by 500ms
nodes 'n=$(hostname | tr -dc 0-9)
  { grep -f /run/locks /sys/kernel/debug/ocfs2/*/locking_state >/run/before; echo "pwrite -q -S 0x6$n $((8 * n - 8))k 4k"; } |
    xfs_io -d /mnt/f 2>/run/errors || true'
heal
expect '[3 3]' nodes 'echo "[$(cut -f3 /run/before | xargs)]"'
nodes 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[4096*61 4096*00 4096*62 1036288*00]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'
nodes '! grep pwrite /run/errors'

# The zeros prove something only if their clusters held the deleted file.
refuse grep -qvxFf <(echo "$stale") <<<"$(sectors /mnt/f)"

# An overwrite, even of a part of a page, leaves the rw lock at PR.
nodes 'xfs_io -d -c "pread -q 0 4k" /mnt/f'
nodes 'n=$(hostname | tr -dc 0-9); xfs_io -d -c "pwrite -q -S 0x6$n $((4 + n))k 1k" /mnt/f'
expect '[3]' nodes 'echo "[$(grep -f /run/locks /sys/kernel/debug/ocfs2/*/locking_state | grep W000000 | cut -f3)]"'
node1 'sync; echo 3 >/proc/sys/vm/drop_caches'
expect '[4096*61 1024*00 1024*61 1024*62 1024*00 4096*62 1036288*00]' node1 'echo "[$(o2work runs /mnt/f | xargs)]"'

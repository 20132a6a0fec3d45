#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a survivor keeps its data if a node dies during the last checkpoint of an unmount, and then mounts again
# Nodes: 2
# Mount: localalloc=1
# Selection: nightly
# Clock: auto
# With only 8 MiB free, both nodes allocate from the same part of the bitmap.
node1 'cd /mnt && touch filler small kept new && fallocate -l $(($(stat -f -c "%f * %S" .) - (8 << 20))) filler'
node2 "printf '%9000s\n' synced >/mnt/small; sync"
# The read makes node 2 empty its journal. Its next write to an allocator returns the local alloc in umount.
expect synced node1 'cat /mnt/small'
fault kill writer --before-write allocator --from node2
node2 '(sleep 1; umount /mnt) >/dev/null 2>&1 </dev/null &'
wait_fault 60
wait_until 120 node1 'dmesg | grep -q "o2dlm has evicted"'
# The write may fill the volume. The unmount writes the bitmap and drops the cached data.
node1 'head -c 6M /dev/urandom >/mnt/kept; test -s /mnt/kept && md5sum /mnt/kept >/tmp/sum && umount /mnt && mount /dev/shared0 /mnt'
fault power-on node2
node2 'mount /dev/shared0 /mnt'
expect 'No space left' node2 'cat /dev/zero 2>&1 >/mnt/new; sync'
expect '/mnt/kept: OK' node1 'md5sum -c /tmp/sum 2>/dev/null || true'

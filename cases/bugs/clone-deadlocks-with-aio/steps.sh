#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: cloning a file with an asynchronous direct write in flight finishes although another node requests the inode lock
# Nodes: 2
# start NODE NAME COMMAND: runs COMMAND in the background. /run/NAME.pid has its process ID, and /run/NAME.done appears on success.
start() { "$1" "($3 & echo \$! >/run/$2.pid; wait \$! && touch /run/$2.done) >/dev/null 2>&1 </dev/null &"; }
# Succeeds if the command named $2 on node $1 has finished, or sleeps in a kernel function that matches $3.
done_or_in() { "$1" "test -e /run/$2.done || grep -q '$3' /proc/\$(cat /run/$2.pid)/stack"; }

# A loop device with direct I/O writes its file asynchronously. A write into a hole needs the inode lock to complete.
loop=$(node1 'truncate -s 1m /mnt/f; touch -d @0 /mnt/f /mnt/g; modprobe loop; losetup --direct-io=on --find --show /mnt/f')
expect 1 node1 "losetup -nO DIO $loop"
node1 'xfs_io -fd -c "pwrite -q 0 4k" /mnt/first-allocation'
node2 'stat /mnt/f'
node1 sync

fault disk-hang node1 --writes --data
start node1 write "xfs_io -d -c 'pwrite -q -S 0x61 0 4k' $loop"
wait_until 10 node1 '[ $(stat -c %Y /mnt/f) != 0 ]'
start node1 clone 'cp --reflink=always /mnt/f /mnt/g'
wait_until 10 done_or_in node1 clone dio_wait
start node2 stat 'stat /mnt/f'
wait_until 10 done_or_in node2 stat ocfs2_cluster_lock
heal

wait_until 15 node1 'test -e /run/clone.done ||
  { echo blocked in $(grep -Ehos "inode_dio_wait" /proc/$(cat /run/clone.pid)/stack | sort -u); false; }'
wait_until 10 node2 test -e /run/stat.done
wait_until 10 node1 test -e /run/write.done
node1 "losetup -d $loop"
expect '4096*61 1044480*00' node2 'o2work runs /mnt/g | xargs'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the nodes agree on the master of a lock if the target of its migration dies after it has announced itself to only one node
# Nodes: 4
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
# An open file that was locked once keeps an NL lock. node1 becomes the master, node2 the first in the queue, and node3 the holder.
keep_open='sleep infinity </dev/null >/dev/null 2>&1 & echo $! >/run/holder'
for node in node1 node2 node4; do $node "exec 9>>/mnt/lock; flock 9; flock -u 9; $keep_open"; done
node3 "exec 9</mnt/lock; flock 9; $keep_open"
node1 'xargs kill </run/holder'
wait_until 10 node1 '! ls -l /proc/*/fd/9 | grep /mnt/lock'

fault kill sender --before ASSERT_MASTER --with class=flock --from node2 --to node4 --recovery-master node3
node1 '(umount -i /mnt && echo success) </dev/null >/run/umount 2>&1 &'
wait_fault 30
sleep 65 # the heartbeat timeout, and the recovery
wait_until 10 node1 'test -s /run/umount'
expect success node1 'cat /run/umount'
node4 '(flock -n -E 75 /mnt/lock true; echo "status $?") </dev/null >/run/answer 2>&1 &'
wait_until 10 node4 'test -s /run/answer ||
  { echo blocked in $(grep -hos __dlm_wait_on_lockres_flags /proc/$(pidof -s flock)/stack | sort -u); false; }'
expect 'status 75' node4 'cat /run/answer' # 0 would mean that both nodes have the lock
node3 'xargs kill </run/holder'
node4 'flock /mnt/lock xargs kill </run/holder'

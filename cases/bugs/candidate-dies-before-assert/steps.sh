#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node that waits for another to find the master of a lock resource gets its lock after that node has died
# Nodes: 4
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
node4 'echo a >/mnt/file; sync'
# All nodes take the lock of the directory, but only node4 knows the locks of the file.
nodes 'test ! -e /mnt/missing'

# node3 asks node1 and node2 for the master of a lock. Both then wait for the result instead of asking themselves.
fault kill sender --before MASTER_REQUEST --from node3 --to node4
node3 '(sleep 1; cat /mnt/file) </dev/null >/dev/null 2>&1 &'
wait_fault 30
for node in node1 node2; do
  $node 'cat /mnt/file </dev/null >/run/file 2>/dev/null &'
  wait_until 10 $node 'grep -q "BLK.*use=1" /sys/kernel/debug/o2dlm/*/mle_state'
done
sleep 80 # the heartbeat timeout, and the recovery
wait_until 10 node1 'grep -q a /run/file ||
  { echo blocked in $(grep -Ehos "dlm_wait_for_lock_mastery" /proc/[0-9]*/stack | sort -u); false; }'
wait_until 10 node2 'grep -q a /run/file ||
  { echo blocked in $(grep -Ehos "dlm_wait_for_lock_mastery" /proc/[0-9]*/stack | sort -u); false; }'

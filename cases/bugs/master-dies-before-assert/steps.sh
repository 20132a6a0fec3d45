#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node can lock a resource whose master has died between its answer to a third node and its assert master message
# Nodes: 4
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
node2 'echo a >/mnt/before; echo b >/mnt/after; sync'
# All nodes take the lock of the directory, but only node2 knows the locks of the files.
nodes 'test ! -e /mnt/missing'
# A purge that needs the cut link would block the DLM thread, which also grants locks.
sleep 12
wait_until 30 nodes 'grep -q Purge=Empty /sys/kernel/debug/o2dlm/*/dlm_state'

# node3 asks node1 and then node2 for the master of each lock. node1 expects node2 to announce itself, which the cut prevents.
fault cut node1 node2
node3 'test -e /mnt/before && test -e /mnt/after'
expect BLK node1 'cat /sys/kernel/debug/o2dlm/*/mle_state'

# One process waits already when node2 dies, and the other starts after its death.
node1 '(cat /mnt/before >/run/before) </dev/null >/dev/null 2>&1 &'
wait_until 3 node1 'grep -q "BLK.*use=1" /sys/kernel/debug/o2dlm/*/mle_state'
# The request would not hang on the recovery master.
fault kill node2 --recovery-master node3
heal
sleep 70 # the heartbeat timeout, and the recovery
wait_until 30 node1 'grep -q "^Domain Map: 1 3 4 $" /sys/kernel/debug/o2dlm/*/dlm_state'
node1 '(cat /mnt/after >/run/after) </dev/null >/dev/null 2>&1 &'
wait_until 10 node1 'grep -q a /run/before && grep -q b /run/after ||
  { echo blocked in $(grep -Ehos "dlm_wait_for_lock_mastery" /proc/[0-9]*/stack | sort -u); false; }'

# The requests of node1 must not have left node4 waiting.
node4 '(cat /mnt/before /mnt/after >/run/both) </dev/null >/dev/null 2>&1 &'
wait_until 30 node4 'grep -q b /run/both'

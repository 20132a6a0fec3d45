#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: all nodes can lock a resource whose master has died while another node searched for it
# Nodes: 4
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
node1 'echo a >/mnt/first; echo b >/mnt/second; sync'
node3 'cat /mnt/first /mnt/second'
# All nodes take the lock of the directory, but node2 and node4 do not know the locks of the files.
nodes 'test ! -e /mnt/missing'

# node3 notices the death first, and stalls searches until the recovery has ended. The first hold lets node2 win the election.
# node4 notices the death last. The second hold lets its search reach node2 before the recovery data does.
fault hold --before MASTER_REQUERY --from node3 --to node4 --for 24s
fault hold --before MIG_LOCKRES --from node3 --to node2 --for 12s
fault kill node1 --recovery-master node3
fault disk-hang node4 --reads --heartbeat --for 7s
node2 'cat /mnt/first </dev/null >/run/first 2>&1 &'
node4 'cat /mnt/second </dev/null >/run/second 2>&1 &'
sleep 95 # the heartbeat timeout, and the recovery
node2 'dmesg | grep "(me) is the Recovery Master"'
wait_until 10 node2 'grep -qx a /run/first'
wait_until 10 node4 'grep -qx b /run/second'

node4 'cat /mnt/first </dev/null >/run/late 2>&1 &'
wait_until 10 node4 'grep -qx a /run/late ||
  { echo blocked in $(grep -hos dlm_wait_for_lock_mastery /proc/$(pidof -s cat)/stack | sort -u); false; }'
# With such an entry, node2 would hang as well, once it has purged the resource.
refuse node2 'grep BLK /sys/kernel/debug/o2dlm/*/mle_state'

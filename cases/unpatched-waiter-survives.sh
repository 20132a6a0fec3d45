#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node with fix 0107 does not crash an unpatched node if both wait for the master search of a node that dies
# Nodes: 4
# Stack: o2cb
# Kernel: patched
# Kernels: node1=debian
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
nodes_have_recovered() {
  for node in node1 node2; do
    $node 'cd /sys/kernel/debug/o2dlm/*/ && grep -qx "Domain Map: 1 2 4 " dlm_state && grep -qx "Recovery Map: " dlm_state' || return
  done
}

# With SERIES=none, the kernel `patched` lacks the fix too.
node2 'grep -qw dlm_all_nodes_have /proc/kallsyms'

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
wait_until 90 node2 'dmesg | grep "Node 1 in domain .* runs an older o2dlm"'
wait_until 30 nodes_have_recovered
node1 'grep BLK /sys/kernel/debug/o2dlm/*/mle_state'

# Both requests hang, as on unpatched nodes. The patched node continues once the unpatched one is gone.
fault kill node1
wait_until 90 node2 'grep -q a /run/file'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a late recovery of a node that died while mounting ends, even if that node has mounted again
# Nodes: 2
# Stack: o2cb
# Topology: sequence-five-node
# Modules: o2sleep
# Clock: auto
# Selection: nightly
recovery_is_pending() { node1 'grep "Recovery =>.*Nodes: *2" /sys/kernel/debug/ocfs2/*/fs_state'; }

# Node 2 dies as a member of the lock domain, but without a slot. Its next mount therefore replays nothing.
node2 'umount /mnt'
fault kill writer --before-write slot-map --from node2
node2 '(sleep 1; mount /dev/shared0 /mnt) >/dev/null 2>&1 </dev/null &'
wait_fault 60
fault park node1 --at __ocfs2_recovery_thread:before:ocfs2_super_lock:1
wait_fault 60
fault power-on node2
node2 'mkdir -p /mnt; mount /dev/shared0 /mnt'
recovery_is_pending
heal
sleep 20
if recovery_is_pending; then
  node1 'grep ocfs2_replay_journal /proc/$(awk "/Recovery =>/ { print \$4 }" /sys/kernel/debug/ocfs2/*/fs_state)/stack'
  # Only the death of node 2 releases its journal lock. The blocked task would also fail the teardown.
  fault kill node2
  echo 'the recovery waits for the journal of a live node' >&2
  exit 1
fi

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: recovery continues if the node that owns the lock for the election of the recovery master dies
# Nodes: 4
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
fault kill sender --before CREATE_LOCK --reply --with class=recovery
fault kill node4 --recovery-master all
owner=$(wait_fault 120)
sleep 80 # the heartbeat timeout, and both recoveries
survivors=$(printf '%s\n' node1 node2 node3 | grep -vx "$owner")
has_recovered() {
  "$1" 'grep -q "^Recovery Map: $" /sys/kernel/debug/o2dlm/*/dlm_state' && return
  # One survivor that keeps asking the dead owner blocks the other too.
  for node in $survivors; do "$node" 'dmesg | tail | grep -o -m1 "res .RECOVERY, Error -107 send CREATE LOCK" || :'; done
  return 1
}
for survivor in $survivors; do
  wait_until 10 has_recovered "$survivor"
  "$survivor" 'echo a >>/mnt/file'
done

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
for survivor in node1 node2 node3; do
  if [[ $survivor == "$owner" ]]; then continue; fi
  wait_until 10 "$survivor" 'grep -q "^Recovery Map: $" /sys/kernel/debug/o2dlm/*/dlm_state'
  "$survivor" 'echo a >>/mnt/file'
done

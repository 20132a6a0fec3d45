#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node frees the BLOCK entry of its master list that a migration has replaced
# Nodes: 3
# Topology: kernel-defaults
# Modules: o2sleep
# Clock: auto
# Selection: nightly
node1 'mkdir /dlm/leak'
node2 'mkdir /dlm/leak'
node3 'mkdir /dlm/leak'
node2 ': >/dlm/leak/a'
sleep 15 # the volume's locks must be idle, or their asserts could take the park

# node3 asks node1 first, which creates a BLOCK entry. node2 answers, but its worker does not assert yet.
fault park node2 --at dlm_assert_master_worker:after:_raw_spin_unlock:1
node3 ': >/dlm/leak/a'
wait_fault 10
node1 'grep BLK /sys/kernel/debug/o2dlm/leak/mle_state'

# The migration waits for the worker, which then omits the assert. 0x20 is DLM_LOCK_RES_MIGRATING.
node2 'rm /dlm/leak/a && { rmdir /dlm/leak </dev/null >/dev/null 2>&1 & }'
wait_until 10 node2 'grep -aq "^LRES:1,[0-9]*,32," /sys/kernel/debug/o2dlm/leak/locking_state'
heal
wait_until 30 node2 'test ! -e /sys/kernel/debug/o2dlm/leak'

entries=$(node1 'grep Blocking: /sys/kernel/debug/o2dlm/leak/dlm_state')
node3 'rm /dlm/leak/a && rmdir /dlm/leak'
node1 'rmdir /dlm/leak'
expect 'Blocking: 0 ' echo "$entries"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node can unmount after another has died during the election of the recovery master
# Nodes: 4
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
# node1 starts the election, and is held until node2 competes too. node2 then takes a reference, and asks for a second assert.
fault kill receiver --before ASSERT_MASTER --with class=recovery --from node1 --to node2 --nth 2 --recovery-master node1
fault hold --before MASTER_REQUERY --from node1 --to node3 --for 22s
fault kill node4 --recovery-master node1
wait_fault 120
sleep 65 # the heartbeat timeout, and both recoveries
wait_until 20 node1 'grep -q "^Recovery Map: $" /sys/kernel/debug/o2dlm/*/dlm_state'
# With a reference of the dead node, the umount would spin and flood the console.
refuse node1 'grep -a "^RMAP:.*2" /sys/kernel/debug/o2dlm/*/locking_state'
node1 'umount -i /mnt'

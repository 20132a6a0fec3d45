#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node fences itself if its heartbeat blocks reach the disk with a wrong checksum
# Nodes: 2
# Topology: sequence-five-node
# Ready: heartbeat
# Clock: auto
# Selection: nightly
# Two more heartbeats arm the write timeout, which rules out the bug write-timeout-armed-late.
sleep 5
# The audit takes the damaged blocks for intact, so it objects to the eviction on a correct kernel too.
expect_audit a_node_called_down_was_silent 'node2 declared node1 down'
expect_death node1 disk_timeout 22
fault disk-corrupt node1 --writes --heartbeat
wait_until 30 node2 'grep -vw 1 /sys/kernel/debug/o2hb/livenodes'
node2 'dmesg | grep "Node 1 has written a bad crc"'
wait_for_death node1

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node that has lost one of its two peers can stop its heartbeat
# Nodes: 3
# Ready: heartbeat
fault cut node3 node2
wait_until 300 node3 'dmesg | grep "not fencing this node, heartbeating: 3"'
node3 'rmdir /sys/kernel/config/cluster/*/heartbeat/*/'
# Only a kernel with fix 0043 always makes another quorum decision now. Node 3 must outlive its membership on any kernel.
wait_until 300 node1 'grep -vw 3 /sys/kernel/debug/o2hb/livenodes'
node3 true

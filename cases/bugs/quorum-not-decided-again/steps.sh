#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: of two nodes that cannot reach each other, one fences itself when the third node dies
# Nodes: 3
# Topology: sequence-five-node
# Ready: heartbeat
# Clock: auto
# Selection: nightly
fault cut node1 node3
# Node 2 must be declared dead before o2quo_hb_still_up() runs again, 24 s after this decision. That call would leave another
# decision pending, which hides the bug. wait_until polls too rarely for that.
node3 'timeout 60 sh -c "until dmesg | grep \"not fencing this node, heartbeating: 3\"; do sleep 1; done"'
fault kill node2
expect_death node3 quorum 60
wait_until 30 node1 'grep -vw 2 /sys/kernel/debug/o2hb/livenodes'
wait_for_death node3

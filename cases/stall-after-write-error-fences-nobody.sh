#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the nodes extend their write timeouts in a common stall that begins one heartbeat after a write error
# Nodes: 2
# Stack: o2cb
# Topology: kernel-defaults
# Ready: heartbeat
# Selection: nightly
# Clock: auto
# Two more heartbeats arm the write timeout, which rules out the bug write-timeout-armed-late.
sleep 5
fault disk-fail node2 --writes --heartbeat
node2 'until dmesg | grep -q "Write error"; do sleep 0.1; done'
heal
# The heartbeat after each error finds an old block. A host that then takes over 2 s to begin the stall tests an ordinary stall instead.
node2 'until [ $(dmesg | grep -c "sequence mismatch") -ge $(dmesg | grep -c "Write error") ]; do sleep 0.1; done'
fault disk-hang node2 --reads --heartbeat
fault disk-hang node1 --reads --heartbeat
# The third extension comes after the original write timeout.
wait_until 150 node1 '[ $(dmesg | grep -c "all nodes hb write hung") -ge 3 ]'
heal
expect '1 2' node2 'cat /sys/kernel/debug/o2hb/livenodes'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node can stop its heartbeat after a short disk stall, even if the lowest node refuses its connections
# Nodes: 2
# Topology: sequence-five-node
# Ready: heartbeat
# Clock: auto
# Selection: nightly
region=$(node2 'echo /sys/kernel/config/cluster/*/heartbeat/*/')
settings=$(node2 "cd $region && grep . block_bytes start_block blocks")
node2 "rmdir $region"
wait_until 30 node1 'grep -vw 2 /sys/kernel/debug/o2hb/livenodes'
node1 'rmdir /sys/kernel/config/cluster/*/node/node2'
node2 "set -e; mkdir $region; cd $region
  while IFS=: read -r file value; do echo \$value >\$file; done
  echo 3 >dev 3<>/dev/shared0" <<<"$settings"
wait_until 30 node2 'dmesg | grep "No connection established with node 1"'

# The negotiation starts 7 s after the last heartbeat, and the write timeout expires after 14 s.
fault disk-hang node2 --writes --heartbeat --for 8s
sleep 12
node2 'dmesg | grep "negotiate timeout with node 1"'

node2 "(rmdir $region && touch /run/removed) </dev/null >/dev/null 2>&1 &"
sleep 30
if node2 'test ! -e /run/removed && grep -qs o2hb_nego_timeout /proc/[0-9]*/stack'; then
  node2 'echo w >/proc/sysrq-trigger'
  # The blocked tasks would also fail the teardown.
  fault kill node2
  echo 'rmdir of the region waits for o2hb_nego_timeout' >&2
  exit 1
fi
node2 'test -e /run/removed'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node fences itself if its heartbeat writes fail right after the heartbeat has started
# Nodes: 2
# Topology: sequence-five-node
# Ready: heartbeat
# Clock: auto
# Selection: nightly
# The victim is the lowest node, because the other would fence itself by quorum some time after its eviction.
region=$(node1 'echo /sys/kernel/config/cluster/*/heartbeat/*/')
settings=$(node1 "cd $region && grep . block_bytes start_block blocks")
node1 "rmdir $region"
wait_until 30 node2 'grep -vw 1 /sys/kernel/debug/o2hb/livenodes'

# The write to dev returns when the region is steady. The fault must begin before the next heartbeat, 2 s later.
node1 "set -e; mkdir $region; cd $region
  while IFS=: read -r file value; do echo \$value >\$file; done
  echo 3 >dev 3<>/dev/shared0" <<<"$settings"
fault disk-fail node1 --writes --heartbeat
expect_death node1 disk_timeout 20
node2 'grep -w 1 /sys/kernel/debug/o2hb/livenodes'
wait_until 30 node2 'grep -vw 1 /sys/kernel/debug/o2hb/livenodes'
wait_for_death node1

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: when several processes start the heartbeat of a region at the same moment, only one heartbeat thread is created
# Nodes: 1
# Ready: heartbeat
node1 'set -e; region=$(echo /sys/kernel/config/cluster/*/heartbeat/*/)
  for file in block_bytes start_block blocks; do cat $region/$file >/run/$file; done
  rmdir $region; mkdir $region; cd $region
  for file in block_bytes start_block blocks; do cat /run/$file >$file; done
  for i in 1 2; do echo 3 >dev 3<>/dev/shared0 & done; wait'
expect 'threads: 1' node1 'echo "threads: $(cat /proc/[0-9]*/comm | grep -c ^o2hb-)"'

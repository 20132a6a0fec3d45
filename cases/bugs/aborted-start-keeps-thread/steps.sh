#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a heartbeat region has no thread after a signal has aborted its start
# Nodes: 1
# Ready: heartbeat
# Clock: auto
# The region is removed before the thread ends, because a later rmdir would hang the node.
expect 'pid=[]' node1 'set -e; region=$(echo /sys/kernel/config/cluster/*/heartbeat/*/)
  for file in block_bytes start_block blocks; do cat $region/$file >/run/$file; done
  rmdir $region; mkdir $region
  for file in block_bytes start_block blocks; do cat /run/$file >$region/$file; done
  timeout 2.5 sh -c "echo 3 >$region/dev" 3<>/dev/shared0 || [ $? = 124 ]
  echo "pid=[$(cat $region/pid)]"; rmdir $region'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: nodes whose global heartbeat region has a short name can join one domain
# Nodes: 2
# Ready: o2cb
first=$(node1 'debugfs.ocfs2 -R "bmap //heartbeat 0" /dev/shared0')
nodes "set -e; cd /sys/kernel/config/cluster/lab/heartbeat; echo global >mode; mkdir short; cd short
  echo 512 >block_bytes; echo $((first * 4096 / 512)) >start_block; echo 255 >blocks; echo 9 9<>/dev/shared0 >dev"
wait_until 30 nodes 'grep "1 2" /sys/kernel/debug/o2hb/livenodes'
node1 mkdir /dlm/domain
node2 mkdir /dlm/domain
nodes rmdir /dlm/domain
nodes 'cd /sys/kernel/config/cluster/lab/heartbeat && rmdir short && echo local >mode'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node keeps its exclusive lock if the recovery master dies after it has finalized the recovery on only that node
# Nodes: 4
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
# An open file that was locked once keeps an NL lock. node4 becomes the master, and node2 the holder.
node4 'exec 9>/mnt/lock; flock 9; flock -u 9; sync; sleep infinity </dev/null >/dev/null 2>&1 &'
node3 'exec 9</mnt/lock; flock 9; flock -u 9; mkfifo /run/go
  (read -r line </run/go; flock -n -E 75 9; echo "status $?") </dev/null >/run/answer 2>&1 &'
node2 'exec 9</mnt/lock; flock 9; sleep infinity </dev/null >/dev/null 2>&1 & echo $! >/run/holder'

# node2 then recovers only node1, and node3 recovers node4 again.
fault kill sender --before FINALIZE_RECO --with stage=1 --to node3 --recovery-master node2
fault kill node4 --recovery-master node1
wait_fault 120
sleep 80 # the heartbeat timeout, and both recoveries
node3 'echo >/run/go'
wait_until 10 node3 'test -s /run/answer'
expect 'status 75' node3 'cat /run/answer' # 0 would mean that both nodes have the lock
node2 'xargs kill </run/holder'
node3 'flock /mnt/lock true'

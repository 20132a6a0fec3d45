#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the lab's clock skips the waits of a script, but not its work on the host
# Nodes: 2
# Clock: auto
now() { node1 date +%s; }
# lasts MIN MAX COMMAND…: the command takes this many seconds on the clock of a node.
lasts() {
  local start took
  start=$(now)
  "${@:3}"
  took=$(($(now) - start))
  echo "${*:3}: $took s"
  ((took >= $1 && took <= $2))
}
compute() { timeout 8 sha1sum /dev/zero || true; }

expect 31 node1 cat /sys/kernel/config/cluster/lab/heartbeat/dead_threshold
lasts 60 70 sleep 1m
lasts 20 30 refuse wait_until 20 false
node1 sleep 60 &
# The clock is slower than real time while the nodes wait for a host CPU.
lasts 1 17 compute
wait
fault disk-hang node1 --data --for 20s
lasts 10 30 node1 'echo kept >/mnt/f && sync'

refuse wait_for_death node2
expect_death node2 quorum
fault cut node2
expect node2 wait_for_death node1,node2
heal
fault power-on node2
expect kept node1 cat /mnt/f

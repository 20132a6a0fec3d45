#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node whose socket to a dead peer is full still recovers that peer
# Nodes: 2
# Mode: user
# Ready: o2cb
# A small send buffer lets a few processes fill the socket, and a long keepalive delay gives them the time to do so.
nodes 'set -e; echo 4096 4096 4096 >/proc/sys/net/ipv4/tcp_wmem; cd /sys/kernel/config/cluster/lab
  echo 0 >node/$(hostname)/local; echo 1 >node/$(hostname)/local
  echo 30000 >idle_timeout_ms; echo 15000 >keepalive_delay_ms
  region=heartbeat/$(blkid -s UUID -o value /dev/shared0 | tr -d - | tr a-z A-Z)
  mkdir $region; ln -s $PWD/node/node1 $PWD/node/node2 $region'
nodes 'mount /dev/shared0 /mnt'
node1 'cd /mnt && touch $(seq 60)'
fault kill node2
# Each new lock sends a master request to node 2.
node1 'cd /mnt; for i in $(seq 60); do flock 9 9<$i & done; wait' &
wait_until 60 node1 'test $(grep -c "node: *2$" /sys/kernel/debug/o2net/send_tracking) -ge 60'
wait_until 60 node1 'dmesg | grep "has been idle"'
node1 'rm /sys/kernel/config/cluster/lab/heartbeat/*/node2 && touch /run/unlinked' &
wait_until 20 node1 'test -e /run/unlinked ||
  { echo blocked in $(grep -Ehos "sk_stream_wait_memory" /proc/[0-9]*/stack | sort -u); false; }'
wait

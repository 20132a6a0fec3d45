#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node with net.ipv4.tcp_notsent_lowat set recovers a dead peer to which it has many unsent requests
# Nodes: 2
# Mode: user
# Ready: o2cb
# TCP checks the limit only when it starts a segment. A small receive window keeps segments small, so that few processes reach the
# limit, and a late keepalive gives them the time. The send buffer keeps its default size.
nodes 'set -e; echo 1024 >/proc/sys/net/ipv4/tcp_notsent_lowat; echo 4096 4096 4096 >/proc/sys/net/ipv4/tcp_rmem
  cd /sys/kernel/config/cluster/lab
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

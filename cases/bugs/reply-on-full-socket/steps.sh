#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node that cannot send the reply to a peer's last message still recovers that peer
# Nodes: 2
# Mode: user
# Ready: o2cb
# A small send buffer lets a few processes fill the socket. A long keepalive delay makes the reply block before a keepalive does.
nodes 'set -e; echo 4096 4096 4096 >/proc/sys/net/ipv4/tcp_wmem; cd /sys/kernel/config/cluster/lab
  echo 0 >node/$(hostname)/local; echo 1 >node/$(hostname)/local
  echo 120000 >idle_timeout_ms; echo 60000 >keepalive_delay_ms
  region=heartbeat/$(blkid -s UUID -o value /dev/shared0 | tr -d - | tr a-z A-Z)
  mkdir $region; ln -s $PWD/node/node1 $PWD/node/node2 $region'
nodes 'mount /dev/shared0 /mnt'
node2 'touch /mnt/last'
node1 'cd /mnt && touch $(seq 60)'
node2 'cat /mnt/last'
fault cut node1 node2 --one-way
# Each new lock sends a master request to the other node.
node1 'cd /mnt; for i in $(seq 60); do flock 9 9<$i & done; wait' &
wait_until 60 node1 'test $(grep -c "node: *2$" /sys/kernel/debug/o2net/send_tracking) -ge 60'
node2 'flock 9 9</mnt/last >/dev/null 2>&1 </dev/null &'
wait_until 20 node2 'grep "node: *1$" /sys/kernel/debug/o2net/send_tracking'
fault kill node2
node1 'rm /sys/kernel/config/cluster/lab/heartbeat/*/node2 && touch /run/unlinked' &
# The removal wakes 60 tasks that each log errors, which takes long on a busy host.
wait_until 40 node1 test -e /run/unlinked
wait

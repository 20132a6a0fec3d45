#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fs/dlm uses no CPU time while its send buffer is full, and sends the rest once the peer takes it
# Nodes: 2
# Cpus: 2
# Stack: dlm
# Fs: ocfs2
# Selection: nightly
# Clock: auto
# The nodes have two CPUs, because a worker that spins would otherwise starve the commands of this script.

# Prints the idle time of both CPUs and the uptime, in hundredths of a second.
idle_ticks_and_uptime() { node1 'echo $(awk "/^cpu / { print \$5 + \$6 }" /proc/stat) $(tr -d . </proc/uptime | cut -d" " -f1)'; }

# Only a new connection gets the small buffer.
node1 'echo 4096 4096 4096 >/proc/sys/net/ipv4/tcp_wmem && umount /mnt && mount /dev/shared0 /mnt'
# Node 2 masters the locks, and node 1 must convert each of them.
node2 'cd /mnt && touch $(seq 100)'
node1 'ls -l /mnt >/dev/null'
node2 'cd /mnt; for i in $(seq 100); do echo >>$i; done'

fault hold --before CONVERT --from node1
node1 'cd /mnt; for i in $(seq 100); do : >>$i & done; wait' &
wait_fault 30
wait_until 60 node1 '[ $(cat /proc/[0-9]*/stat | grep -c "sh) D ") -ge 100 ]'
read -r idle_before start < <(idle_ticks_and_uptime)
sleep 5
read -r idle end < <(idle_ticks_and_uptime)
heal
wait
# An idle node has almost two idle CPUs, and a node with a spinning worker has at most one.
if ((10 * (idle - idle_before) < 12 * (end - start))); then
  echo 'one CPU was busy while the node could not send' >&2
  exit 1
fi

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a lock that one survivor holds is not granted to the other survivor after the lock's master has died
# Nodes: 3
# Volumes: 2
# Mode: user
node3 'touch /mnt/lock'
node1 'echo x >/mnt/x; sync' # node 1 becomes the master of the locks of x
node2 'ls /mnt >/dev/null'
node3 'flock /mnt/lock true' # node 3 becomes the master of this lock
node1 'exec 9</mnt/lock; flock 9; flock -u 9; touch /run/ready
  until [ -e /run/go ]; do sleep 0.1; done; flock -n 9; echo "answer $?" >/run/answer' &
wait_until 10 node1 test -e /run/ready
node2 'exec 9</mnt/lock; flock 9; touch /run/held; until [ -e /run/end ]; do sleep 0.1; done' &
wait_until 10 node2 test -e /run/held
fault kill node3
# Node 1 asserts mastery of x to all nodes, including the dead one. That message blocks until the last link of node 3 is removed.
node2 'cat /mnt/x >/run/x' &
wait_until 20 node1 'grep "node: *3$" /sys/kernel/debug/o2net/send_tracking'
uuid=$(node1 'blkid -s UUID -o value /dev/shared0 | tr -d - | tr a-z A-Z')
remove_links() { # node 1 goes first, so that it becomes the recovery master
  for n in node1 node2; do
    "$n" "cd /sys/kernel/config/cluster/*/heartbeat/$1 && rm -f \$(find . -lname '*/node3')"
  done
}
remove_links "$uuid"
# On a kernel with the fix, this recovery waits until the last link of the dead node is removed on node 1.
wait_until 10 node1 "grep 'Recovery Map: *$' /sys/kernel/debug/o2dlm/$uuid/dlm_state" || true
node1 touch /run/go
wait_until 5 node1 test -s /run/answer || true
remove_links .
wait_until 60 node1 test -s /run/answer
expect 'answer 1' node1 cat /run/answer # 0 would mean that both nodes have the lock
node2 touch /run/end
wait

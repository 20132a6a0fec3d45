#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node gets a free lock whose last unlock was waiting for its reply during a recovery
# Nodes: 3
# Stack: dlm
# Fs: ocfs2
# Clock: auto
# Selection: nightly
# One process holds each lock, because a close waits for the reply to its unlock.
hold_locks() {
  "$1" 'set -e; : >/run/holders; for file in /mnt/lock*; do
    exec 9<$file; flock -s 9; sleep 1d >/dev/null 2>&1 </dev/null & echo $! >>/run/holders; done'
}
release_locks() { "$1" 'kill $(cat /run/holders)'; }
# Message type 3 is DLM_MSG_UNLOCK.
all_unlocks_wait() { node2 'test $(grep -c " 3 1 F" /sys/kernel/debug/dlm/*_waiters) = 30'; }
# 0x40 is DLM_RS_DONE.
recovery_has_begun() { node2 'test $((0x$(cat /sys/kernel/dlm/*/recover_status) & 0x40)) = 0'; }
# Node 1 replies with EBADR, although the directory on node 2 names it as the master.
request_is_repeated() { node3 'test $(dmesg | grep -c "receive_request_reply .* from 1 -53 master 1 dir 2 ") -ge 5'; }

# Node 1 masters all locks. A hash of the name makes node 2 the directory node of about a third.
node3 'umount /mnt'
node1 'cd /mnt && touch $(seq -f lock%g 30)'
hold_locks node1
hold_locks node2
release_locks node1

# The mount starts a recovery while the resources are unused on node 1, but still active on node 2.
fault hold --before UNLOCK --reply --from node1 --to node2
release_locks node2
wait_until 20 all_unlocks_wait
node3 '(mount /dev/shared0 /mnt && : >/run/mounted) >/dev/null 2>&1 </dev/null &'
wait_until 30 recovery_has_begun
heal
wait_until 60 node3 test -e /run/mounted

node3 '(set -e; for file in /mnt/lock*; do flock -s $file true; done; : >/run/locked) >/dev/null 2>&1 </dev/null &'
if ! wait_until 15 node3 test -e /run/locked; then
  node3 'echo 1 >/sys/kernel/config/dlm/cluster/log_debug'
  wait_until 10 request_is_repeated
  node3 'echo 0 >/sys/kernel/config/dlm/cluster/log_debug'
  # Requests of node 1 recreate the resources, and must end the loop. The blocked task would also fail the teardown.
  hold_locks node1
  wait_until 30 node3 test -e /run/locked
  release_locks node1
  echo 'a request for a free lock loops on a stale directory record' >&2
  exit 1
fi

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a flock ends if it is interrupted while the reply to the cancellation of an earlier flock is outstanding
# Nodes: 2
# Stack: dlm
# Fs: ocfs2
# Clock: auto
# Selection: nightly
# The open file keeps node 1 the master of the free lock.
node1 'exec 9>/mnt/lock; flock 9; flock -u 9; sleep 1d >/dev/null 2>&1 </dev/null & echo $! >/run/holder'
node2 cat /mnt/lock
fault hold --before CONVERT --reply --from node1 --for 6s
fault hold --before CANCEL --from node2 --for 15s
# The timeouts interrupt both flock() calls with a signal. The second call and its cancellation wait behind the first cancellation.
node2 '(exec 9</mnt/lock; flock -w 3 9 && flock -u 9 && start=$(date +%s) && flock -w 3 9 &&
  echo $(($(date +%s) - start)) >/run/waited) >/dev/null 2>&1 </dev/null &'
if ! wait_until 40 node2 test -s /run/waited; then
  expect 'wait_type 2 overlap' node2 dmesg
  # The blocked task would also fail the teardown.
  fault kill node2
  echo 'an interrupted flock does not end' >&2
  exit 1
fi
# The second flock must have outlasted its timeout, or no second cancellation was sent.
node2 'test $(cat /run/waited) -ge 5'
node1 'kill $(cat /run/holder); flock /mnt/lock true'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node survives if its flock is granted or refused while the cancellation of that request is in transit
# Nodes: 2
# Stack: dlm
# Fs: ocfs2
# Clock: auto
# Selection: nightly
lock_on_node1() { node1 'exec 9>/mnt/lock; flock 9; sleep 1d >/dev/null 2>&1 </dev/null & echo $! >/run/holder'; }
lock_on_node1
fault hold --before CANCEL --from node2 --for 10s
# The timeout interrupts the flock() with a signal.
node2 '(flock -w 3 /mnt/lock true && touch /run/granted) >/dev/null 2>&1 </dev/null &'
wait_fault 30
node1 'kill $(cat /run/holder)'
wait_until 30 node2 test -e /run/granted

# After a refusal, the close unlocks without a conversion before it.
lock_on_node1
node2 cat /mnt/lock
fault hold --before CONVERT --reply --from node1 --for 6s
fault hold --before CANCEL --from node2 --for 10s
expect 124 node2 'timeout 3 flock -n /mnt/lock true || echo $?'
node1 'kill $(cat /run/holder)'
node2 'flock /mnt/lock true'

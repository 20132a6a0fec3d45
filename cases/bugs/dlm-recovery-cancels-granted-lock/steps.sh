#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node keeps its flock if the master grants it and dies before the cancellation of that request arrives
# Nodes: 3
# Stack: dlm
# Fs: ocfs2
# Clock: auto
# Selection: nightly
node1 'exec 9>/mnt/lock; flock 9; sleep 1d >/dev/null 2>&1 </dev/null & echo $! >/run/holder'
fault hold --before CANCEL --from node2 --for 120s
# The timeout interrupts the flock() with a signal.
node2 '(exec 9>/mnt/lock; flock -w 3 9 && touch /run/granted && exec sleep 1d) >/dev/null 2>&1 </dev/null & echo $! >/run/holder'
wait_fault 30
node1 'kill $(cat /run/holder)'
wait_until 30 node2 test -e /run/granted
fault kill node1
# This flock returns only after the recovery. It exits with 75 if node 2 still has the lock.
expect 75 node3 'flock -n -E 75 /mnt/lock true || echo $?'
node2 'kill $(cat /run/holder)'
node3 'flock /mnt/lock true'

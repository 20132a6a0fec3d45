#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node survives if its flock is granted while the cancellation of that request is in transit
# Nodes: 2
# Stack: dlm
# Fs: ocfs2
# Clock: auto
# Selection: nightly
node1 'exec 9>/mnt/lock; flock 9; sleep 1d >/dev/null 2>&1 </dev/null & echo $! >/run/holder'
fault hold --before CANCEL --from node2 --for 10s
# The timeout interrupts the flock() with a signal.
node2 '(flock -w 3 /mnt/lock true; touch /run/ended) >/dev/null 2>&1 </dev/null &'
wait_fault 30
node1 'kill $(cat /run/holder)'
wait_until 30 node2 test -e /run/ended
node1 'flock /mnt/lock true'

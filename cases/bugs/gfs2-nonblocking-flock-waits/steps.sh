#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a flock with LOCK_NB on GFS2 fails at once if a process of the same node has the lock
# Fs: gfs2
# Nodes: 2
# Clock: auto
# Selection: nightly
node1 'mkfifo /run/go; exec 3>/mnt/f; flock 3; cat /run/go >/dev/null 2>&1 </dev/null &'
node2 '! flock -sn /mnt/f true'
node1 '(flock -sn /mnt/f true || touch /run/refused) >/dev/null 2>&1 </dev/null &'
wait_until 10 node1 'test -e /run/refused ||
  { echo flock waits in $(grep -hos gfs2_glock_wait /proc/$(pidof flock)/stack); false; }'
node1 'echo >/run/go'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a process that waits for a flock on GFS2 can be killed
# Nodes: 1
# Fs: gfs2
expect 'waiter: killed' node1 'exec 9>/mnt/f; flock 9
  flock /mnt/f true 9>&- & waiter=$!
  until grep -q flock /proc/$waiter/stack; do sleep 0.1; done
  kill -9 $waiter; sleep 3
  if grep -qs flock /proc/$waiter/stack; then echo waiter: blocked; else echo waiter: killed; fi
  flock -u 9; wait'

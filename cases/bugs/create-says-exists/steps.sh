#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the node that loses the race to create a file opens the existing file, unless O_EXCL or the mode of that file forbids it
# Nodes: 2
# Selection: nightly
# race PREFIX COMMAND: runs "PREFIX sh -c COMMAND" on both nodes, and leaves the output and the exit status in /run/result. Both
# nodes have cached that /mnt/f is missing, and the delay keeps each from learning of the other before it requests the directory
# lock. The race is repeated if a node started too late for that.
race() {
  local creators
  for _ in 1 2 3 4 5; do
    node1 'rm -f /mnt/f'
    nodes 'rm -f /run/result /run/creating; test ! -e /mnt/f'
    fault delay node1 node2 --by 1s
    nodes "($1 sh -c '$2' & pid=\$!
      while test -e /proc/\$pid/fd/1 && ! test -e /run/creating; do grep -qs ocfs2_mknod /proc/\$pid/stack && touch /run/creating; done
      wait \$pid; echo status \$?) >/run/result 2>&1 </dev/null &"
    wait_until 20 nodes 'test -e /run/creating || grep -q status /run/result'
    heal
    wait_until 20 nodes 'grep -q status /run/result'
    creators=$(nodes 'ls /run' | grep -c creating || true)
    if [ "$creators" = 2 ]; then return; fi
  done
  echo 'the nodes did not create the file at the same time'
  return 1
}

node1 'chmod 777 /mnt'
race '' 'set -o noclobber; echo line >/mnt/f'
[ "$(nodes 'cat /run/result' | grep -c 'status 0')" = 1 ]

race '' 'echo line >>/mnt/f'
expect 'status 0' nodes 'xargs </run/result'
expect 2 node1 'wc -l </mnt/f'

race '' 'echo line >/mnt/f'
expect 'status 0' nodes 'xargs </run/result'
expect 1 node1 'wc -l </mnt/f'

race 'setpriv --reuid 100$(hostname | tr -dc 0-9)' 'umask 077; echo line >>/mnt/f'
[ "$(nodes 'cat /run/result' | grep -c 'Permission denied')" = 1 ]
expect 1 node1 'wc -l </mnt/f'

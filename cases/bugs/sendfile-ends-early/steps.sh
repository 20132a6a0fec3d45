#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: sendfile from an open file sends what another node has appended
# Nodes: 2
# xfs_io keeps the file open, because open() would refresh its size.
node1 'echo one >/mnt/from; mkfifo /run/commands; (xfs_io /mnt/from <>/run/commands; touch /run/done) >/run/output 2>&1 </dev/null &'
node1 'echo "open -f /run/to" >/run/commands'
wait_until 10 node1 test -e /run/to
node2 'echo two >>/mnt/from'
node1 'printf "sendfile -f 0 4 4\nquit\n" >/run/commands'
wait_until 10 node1 test -e /run/done
expect two node1 'cat /run/output /run/to'

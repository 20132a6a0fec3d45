#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: copy_file_range from an open file copies what another node has appended
# Nodes: 2
# Selection: nightly
# xfs_io keeps the file open, because open() would refresh its size.
node1 'echo one >/mnt/from; mkfifo /run/commands; (xfs_io /mnt/from <>/run/commands; touch /run/done) >/run/output 2>&1 </dev/null &'
node1 'echo "open -f /mnt/to" >/run/commands'
wait_until 10 node1 test -e /mnt/to
node2 'echo two >>/mnt/from'
node1 'printf "copy_range -s 4 -d 0 -l 4 -f 0\nquit\n" >/run/commands'
wait_until 10 node1 test -e /run/done
expect two node1 'cat /run/output /mnt/to'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: an existing mapping shows a page that another node has appended to the file
# Nodes: 2
node1 'xfs_io -f -c "pwrite -q -S 0x61 0 4k" /mnt/f; mkfifo /run/commands
  (xfs_io /mnt/f <>/run/commands; echo "exit status $?"; touch /run/done) >/run/output 2>&1 </dev/null &'
node1 'printf "mmap -r 0 8k\nopen -f /run/mapped\n" >/run/commands'
wait_until 10 node1 test -e /run/mapped
node2 'xfs_io -c "pwrite -q -S 0x62 4k 4k" /mnt/f'
node1 'printf "mread -v 4k 4\nquit\n" >/run/commands'
wait_until 10 node1 test -e /run/done
expect '62 62 62 62' node1 'xargs </run/output'

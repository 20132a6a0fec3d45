#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: an umount and a recovery both finish if the leaving node becomes the recovery master
# Nodes: 4
# Topology: kernel-defaults
# Clock: auto
# Selection: nightly
# node4 is the master of locks that node2 must send in the recovery.
node4 'echo a >/mnt/file; sync'
node2 'cat /mnt/file'
fault kill receiver --before BEGIN_EXIT_DOMAIN --to node4 --recovery-master node1
node1 '(umount -i /mnt && echo success) </dev/null >/run/umount 2>&1 &'
wait_fault 30
sleep 75 # the heartbeat timeout, and the recovery
node1 'dmesg | grep "(me) is the Recovery Master"'
wait_until 10 node1 'test -s /run/umount || { dmesg | grep -o -m1 "not joined! lockres"; false; }'
expect success node1 'cat /run/umount'
node3 'echo b >>/mnt/file'
expect b node2 'cat /mnt/file'

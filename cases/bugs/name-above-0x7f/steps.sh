#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: nodes with Linux 6.1 and with later versions can open each other's files whose names contain bytes above 0x7f
# Nodes: 2
# Kernels: node1=stock
# Node 1 must run Linux 6.12 or later. Node 2 runs the kernel under test.
name=$'/mnt/d/a\343o'
node1 'mkdir /mnt/d && cd /mnt/d && touch $(seq -f %0200.f 30)' # a smaller directory is inline and has no index
node1 "echo one >'$name'; sync"
node2 "uname -r; cat '$name'"
node2 "echo two >'$name'"
expect two node1 "cat '$name'"
node2 "rm '$name' && echo three >'$name'"
expect three node1 "cat '$name'"
expect 31 node1 'ls /mnt/d | wc -l'
node1 "rm '$name'" # fsck.ocfs2 1.8.7 knows only one of the two hashes

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a dead node can mount again, even if the only other node died between the replay of its journal and the recovery of its local alloc
# Nodes: 2
# Selection: nightly
# Clock: auto
node2 "printf '%9000s\n' synced >/mnt/kept; sync"
# The read makes node 2 empty its journal, so that the replay itself writes no allocator block.
expect synced node1 'cat /mnt/kept'
fault kill node2
fault kill node1 --before-write allocator
wait_fault 120
fault power-on node2
node2 'mount /dev/shared0 /mnt'
node2 "printf '%9000s\n' new >/mnt/new; sync"
expect synced node2 'cat /mnt/kept'

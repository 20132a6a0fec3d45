#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: with barrier=1, the synced writes of a dead node survive a power cut just after the replay of its journal
# Nodes: 2
# Mount: barrier=1,localalloc=0
# Selection: nightly
# Clock: auto
# The files have inline data, so the journal of node 2 gets only their inodes. The gaps keep the replay from merging its writes.
node1 'for i in $(seq 20); do echo old >/mnt/f$i; : >/mnt/gap$i; done; sync'
node2 'for i in $(seq 20); do echo new 1<>/mnt/f$i; done; sync /mnt/f*'
fault kill node2
fault kill node1 --before-write allocator
wait_fault 120
fault power-cut --percent 30
fault power-on node2
node2 'mount /dev/shared0 /mnt'
expect 'contents: new.' node2 'echo contents: $(sort -u /mnt/f*).'

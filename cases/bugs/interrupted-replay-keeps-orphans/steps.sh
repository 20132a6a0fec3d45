#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the orphans of a dead node are deleted, even if the node that has replayed its journal dies before it clears the slot
# Nodes: 3
# Topology: kernel-defaults
# Mount: localalloc=0
# Selection: nightly
# Clock: auto
# Without a local alloc, the case does not meet the bug interrupted-replay-leaks-clusters.
node3 "exec 9>/mnt/orphan; printf %9000s >&9; rm /mnt/orphan; printf '%9000s\n' synced >/mnt/kept; sync; sleep 1d >&- 2>&- &"
fault kill writer --before-write slot-map
fault kill node3
if [[ $(wait_fault 120) == node1 ]]; then survivor=node2; else survivor=node1; fi
expect synced $survivor 'cat /mnt/kept'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: lockdep reports nothing when a node opens a directory by its handle, and has not cached the parent
# Nodes: 2
# Selection: nightly
handle=$(node1 "mkdir -p /mnt/a/b && sync -f /mnt && echo 'handle /mnt/a/b' | o2work syscalls | sed -n 's/.*handle=//p'")
expect ok node2 "cd /mnt && echo 'open-handle fd0 $handle' | o2work syscalls"

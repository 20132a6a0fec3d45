#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: lockdep reports nothing for FIEMAP after a page fault
# Nodes: 1
# Selection: nightly
node1 'cd /mnt && cp /bin/true program && ./program && echo "fiemap program" | o2work syscalls'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a hard link that was fsynced survives a power cut
# Nodes: 2
node1 'mkdir /mnt/d && touch /mnt/d/bar && sync'
# The power is cut before the periodic journal commit, which runs every 5 s.
node1 'ln /mnt/d/bar /mnt/d/link && sync /mnt/d/bar'
fault kill node1
expect 2 node2 stat -c %h /mnt/d/bar
expect link node2 ls /mnt/d

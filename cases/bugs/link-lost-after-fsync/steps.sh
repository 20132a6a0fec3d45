#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a hard link that was fsynced survives a power cut
# Clock: auto
# Nodes: 2
# The periodic journal commit must not come before the power cut.
node1 mount -o remount,commit=600 /mnt
node1 'mkdir /mnt/d && touch /mnt/d/bar && sync'
node1 'ln /mnt/d/bar /mnt/d/link && sync /mnt/d/bar'
fault kill node1
expect 2 node2 stat -c %h /mnt/d/bar
expect link node2 ls /mnt/d

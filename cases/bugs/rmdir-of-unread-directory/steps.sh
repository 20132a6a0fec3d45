#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: rmdir fails when the directory cannot be read, and removes nothing
# Nodes: 2
node1 'mkdir /mnt/dir && cd /mnt/dir && touch $(seq 1 300) && echo content >name && sync'
# Node 2 caches all other metadata that rmdir reads, but not the directory blocks of /mnt/dir.
node2 'mkdir /mnt/w && rmdir /mnt/w && stat /mnt/dir && sync'
fault disk-fail node2 --reads --data
node2 'rmdir /mnt/dir' || echo 'rmdir failed, as it should'
heal
expect content node1 cat /mnt/dir/name

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: reading a directory with a small buffer lists every file that exists throughout, even if another node removes other files
# Nodes: 2
node1 'mkdir /mnt/dir; touch $(seq -f /mnt/dir/file%g 100 200); sync'
node1 'until [ -e /run/go ]; do sleep 0.1; done | o2work names /mnt/dir --bytes 300 --pause >/run/names' &
wait_until 20 node1 'test -s /run/names'
node2 'cd /mnt/dir; rm file1[01]?; touch $(printf %0200d 0); sync'
node1 'touch /run/go'
wait
node1 'for i in $(seq 120 200); do grep -qx file$i /run/names || { echo "file$i and on are not listed"; exit 1; }; done'

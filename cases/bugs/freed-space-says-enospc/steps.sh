#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the space of a deleted file can be allocated as soon as df shows it as free
# Nodes: 1
# DiskSize: 512M
# Mount: commit=600
# Clock: auto
# Selection: nightly
node1 'xfs_io -f -c "falloc 0 300m" /mnt/old && sync && rm /mnt/old'
# df counts the clusters once the worker has flushed the truncate log. The long commit interval keeps that transaction open.
wait_until 30 node1 '[ "$(df -m /mnt | awk "NR == 2 { print \$4 }")" -ge 350 ]'
node1 'xfs_io -f -c "falloc 0 300m" /mnt/new >/tmp/before-commit 2>&1; sync'
node1 'xfs_io -c "falloc 0 300m" /mnt/new && sync'
expect '[]' node1 'echo "[$(cat /tmp/before-commit)]"'

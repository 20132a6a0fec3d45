#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a script in real time keeps its short timeouts beside cases on the lab's clock
# Nodes: 2
expect 4 node1 cat /sys/kernel/config/cluster/lab/heartbeat/dead_threshold
node1 'rsync -a /etc /mnt/ || cp /etc/hosts /mnt/'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: on dual-primary DRBD, a dead node's synced data survives, and the node gets the later data when it rejoins
# Nodes: 2
# Volumes: 2
# Ready: configured
# Clock: auto
# Selection: nightly
# Modules: drbd
# Packages: drbd-utils
# shellcheck source=lab/drbd.bash
source "$O2LAB_ROOT/lab/drbd.bash"

drbd_start
node1 mkfs.ocfs2 -q -N 2 -J size=8M /dev/drbd0
nodes mount /dev/drbd0 /mnt
node2 'echo before >/mnt/one && sync /mnt/one'
fault kill node2
expect before node1 cat /mnt/one
node1 'echo after >/mnt/two'
fault power-on node2
drbd_rejoin node2
node2 mount /dev/drbd0 /mnt
expect after node2 cat /mnt/two

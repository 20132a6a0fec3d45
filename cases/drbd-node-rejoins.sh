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

file_system=$(node1 blkid -p -o value -s TYPE /dev/shared0)
drbd_start
if [[ $file_system == gfs2 ]]; then
  node1 mkfs.gfs2 -q -O -K -p lock_dlm -t lab:drbd -j 2 -J 8 /dev/drbd0
elif node1 pidof dlm_controld; then
  node1 mkfs.ocfs2 -q -F -N 2 -J size=8M --cluster-stack=pcmk --cluster-name=lab /dev/drbd0
else
  node1 mkfs.ocfs2 -q -N 2 -J size=8M /dev/drbd0
fi
nodes mount /dev/drbd0 /mnt
node2 'echo before >/mnt/one && sync /mnt/one'
fault kill node2
expect before node1 cat /mnt/one
node1 'echo after >/mnt/two'
fault power-on node2
drbd_rejoin node2
node2 mount /dev/drbd0 /mnt
expect after node2 cat /mnt/two

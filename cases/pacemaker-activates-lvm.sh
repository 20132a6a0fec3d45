#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: Pacemaker recovers GFS2 on a shared logical volume after a crash, and activates the volume when the node returns
# Nodes: 2
# Stack: controld
# Storage: lvm
# Format: mkfs.gfs2 -p lock_dlm -t ha_cluster:data -j 2 /dev/shared_vg/data
# Clock: auto
# Selection: nightly
expect ha_cluster:data nodes ls /sys/fs/gfs2
expect lab-volume0 nodes dmsetup ls
node2 'echo data >/mnt/file && sync'
fault kill node2
expect data node1 cat /mnt/file
fault power-on node2
node1 crm_resource --wait
wait_until 120 expect data node2 cat /mnt/file

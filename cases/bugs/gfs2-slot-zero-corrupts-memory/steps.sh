#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: GFS2 writes to no foreign memory if a member dies before a node that mounts has learned the slots
# Nodes: 2
# Stack: dlm
# Fs: gfs2
# Topology: stack-kernel-defaults
# Cmdline: slub_debug=FZP
# Selection: nightly
# Clock: auto
node2 'umount /mnt'
fault kill sender --before RCOM_STATUS --from node1 --to node2
node2 'mount /dev/shared0 /mnt'
wait_fault 60
# The unmount frees the array, which checks its red zone.
node2 'umount /mnt'

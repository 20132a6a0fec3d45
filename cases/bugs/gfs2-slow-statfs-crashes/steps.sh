#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: df works on a GFS2 volume that is mounted with statfs_quantum=0
# Nodes: 1
# Fs: gfs2
# Mount: statfs_quantum=0
# The crash leaves a spinlock held. Without a panic, soft lockups in various functions follow.
node1 'echo 1 >/proc/sys/kernel/panic_on_oops'
# With this mount option, statfs reads every resource group. The volume must have at least two.
node1 df /mnt

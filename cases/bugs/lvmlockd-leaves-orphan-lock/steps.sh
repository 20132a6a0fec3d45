#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node can activate a logical volume again after its lvmlockd was killed and restarted
# Nodes: 1
# Storage: lvm
node1 lvcreate -q --activate ey --zero n --size 8m --name exclusive lab
# The locks of logical volumes are persistent, so the DLM keeps them as orphans. The next lvmlockd cannot start that lockspace.
node1 'kill -KILL $(pidof lvmlockd)'
wait_until 30 node1 '! pidof lvmlockd'
node1 'lvmlockd --gl-type dlm && vgchange -q --lockstart lab'
# This deactivates the volume, but cannot release its lock.
node1 lvchange --activate n lab/exclusive
node1 lvchange --activate ey lab/exclusive

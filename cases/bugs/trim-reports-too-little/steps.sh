#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: FITRIM reports the discarded bytes if a cluster is larger than a block
# Nodes: 1
# Format: -b 1024 -C 4096
# Clock: auto
node1 'echo writesame_zero | tee /sys/block/sd?/device/scsi_disk/*/provisioning_mode'
# This range of a new volume is free.
expect trimmed=524288 node1 'echo trim /mnt 400m 512k | o2work syscalls'

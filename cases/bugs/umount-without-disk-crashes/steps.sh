#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: umount completes when the slot map cannot be read, and the next mount recovers the slot
# Nodes: 2
node1 'umount /mnt'
fault disk-fail node2 --data
node2 'umount -i /mnt'
heal
node2 'ocfs2_hb_ctl -K -d /dev/shared0 mount.ocfs2'
node1 'mount -t ocfs2 /dev/shared0 /mnt'
wait_until 30 node1 'dmesg | grep "End replay journal (node 2"'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: removing a cluster from configfs leaks no memory
# Nodes: 1
# Ready: booted
node1 modprobe ocfs2_nodemanager
# The two configfs groups of a cluster take between 129 and 192 bytes each, so they come from kmalloc-192.
objects() { node1 "grep '^kmalloc-192 ' /proc/slabinfo" | awk '{ print $2 }'; }
before=$(objects)
node1 'cd /sys/kernel/config/cluster && for i in $(seq 200); do mkdir c && rmdir c || exit; done'
leaked=$(($(objects) - before))
test "$leaked" -lt 200

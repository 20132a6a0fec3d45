#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a cluster that is removed from configfs leaves no memory behind
# Nodes: 1
# Ready: booted
node1 modprobe ocfs2_nodemanager
# The two groups of a cluster have between 129 and 192 bytes each.
objects() { node1 "grep '^kmalloc-192 ' /proc/slabinfo" | awk '{ print $2 }'; }
before=$(objects)
node1 'cd /sys/kernel/config/cluster && for i in $(seq 200); do mkdir c && rmdir c || exit; done'
leaked=$(($(objects) - before))
test "$leaked" -lt 200

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the local flag of a node can be cleared and set again
# Nodes: 1
# Ready: heartbeat
# Clock: auto
node1 'cd /sys/kernel/config/cluster/* && rmdir heartbeat/*/ && echo 0 >node/node1/local'
expect ok node1 'o2work call write /sys/kernel/config/cluster/*/node/node1/local 1'

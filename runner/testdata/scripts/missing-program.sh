#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a workload that is not installed is an error of the set-up, and the death that it should cause is not missed
# Nodes: 2
# Clock: auto
expect_death node2 quorum
node1 'rsync -a /etc /mnt/; sync'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the journal of a node is replayed if the node dies during the lock recovery of another node
# Nodes: 5
# Stack: dlm
# Fs: gfs2
# Topology: stack-kernel-defaults
# Clock: auto
fault kill sender --before RCOM_NAMES --nth 2 --in-section
scenario Scenario.RecoveryGfs2

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the clusters that a dead node had reserved become free, even if the node that recovers it dies too
# Nodes: 3
# Clock: auto
fault kill writer --before-write commit --in-section
scenario Scenario.Replay

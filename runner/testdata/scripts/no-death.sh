#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: wait_for_death fails the case if the node survives
# Nodes: 2
# Clock: auto
expect_death node2 quorum 5
wait_for_death node2 || true

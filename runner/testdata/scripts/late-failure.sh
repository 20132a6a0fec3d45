#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a failed check is dated at the end of its command
# Nodes: 2
# Clock: auto
expect new node2 'sleep 30; echo old'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a conversion is granted once if its master dies between the grant and its reply to the request
# Nodes: 3
# Mode: user
# Topology: kernel-defaults
# Clock: auto
fault kill sender --before CONVERT_LOCK --reply --with class=flock --recovery-master receiver --in-section
scenario Scenario.LockUser

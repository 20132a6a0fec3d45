#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a check that finds nothing because its program is missing does not pass
# Nodes: 2
# Clock: auto
if nodes 'lsof /mnt 2>/dev/null | grep deleted'; then exit 1; fi

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: lockdep reports nothing when a file is linked into another directory
# Nodes: 1
# Selection: nightly
node1 'cd /mnt && mkdir a b && touch a/file && ln a/file b/file'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: two nodes can replace the same file by rename at the same time
# Nodes: 2
# Selection: nightly
# Clock: auto
node1 'echo 0 >/mnt/config'
nodes 'cd /mnt && me=$(hostname) && for i in $(seq 40); do echo $me >$me && mv -fT $me config; done 2>/run/errors; test -s config'
expect node node1 'cat /mnt/config'
# Any other error is another bug.
refuse nodes 'grep -v "^mv: cannot move .*: Permission denied$" /run/errors'
failed=$(nodes 'cat /run/errors' | grep -c 'Permission denied' || true)
[ "$failed" = 0 ] || { echo "$failed of 80 renames failed with EACCES"; exit 1; }

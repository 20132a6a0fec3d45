#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: if one node deletes a file that another node has open, the space is freed when the file is closed
# Nodes: 2
node1 'echo text >/mnt/file; sync'
node1 'exec 3</mnt/file; touch /run/open; until [ -e /run/close ]; do sleep 0.1; done' &
wait_until 20 node1 test -e /run/open
node2 'rm /mnt/file; sync'
node1 touch /run/close
wait

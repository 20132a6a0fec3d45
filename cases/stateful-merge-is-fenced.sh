#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node that returns with its locks before a slow fence ends is still fenced, and the others continue
# Fs: gfs2
# Selection: nightly
# Clock: auto
node3 'echo before >/mnt/file && sync /mnt/file'
fault fence-hang
fault cut node3
wait_until 60 expect 'fence request 3 pid' node1 dlm_tool dump
heal 2 # only the cut
wait_until 60 expect 'stateful merge' node1 dlm_tool dump

expect_death node3 host_power 30
heal
wait_for_death node3
node1 'echo after >>/mnt/file'
expect 'before after' node2 'xargs </mnt/file'

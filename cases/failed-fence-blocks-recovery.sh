#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the locks of an isolated node are not given away while its fence fails
# Stack: dlm
# Fs: ocfs2
# Selection: nightly
# Clock: auto
node3 'echo before >/mnt/file && sync /mnt/file'
fault fence-fail
fault cut node3
node1 '(echo after >>/mnt/file && touch /run/written) >/dev/null 2>&1 &'
wait_until 60 node1 "dlm_tool dump | grep 'fence result 3 .* result 1'"
sleep 5
refuse node1 test -e /run/written

expect_death node3 host_power 30
heal 1 # only the power switch
wait_for_death node3
wait_until 60 node1 test -e /run/written
expect 'before after' node2 'xargs </mnt/file'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the file glockfd of GFS2 in debugfs can be read while a process has a file open with O_PATH
# Nodes: 1
# Fs: gfs2
# Clock: auto
# Selection: nightly
# The crash leaves the file open, which would also fail the teardown.
node1 'echo 1 >/proc/sys/kernel/panic_on_oops'
node1 'exec >/dev/null 2>&1; : >/mnt/file; { sleep 1d & echo $! >/run/input; } | xfs_io -rP /mnt/file &'
# 010000000 is O_PATH.
wait_until 10 node1 'grep -q "^flags:.01000000" /proc/$(pidof xfs_io)/fdinfo/3'
node1 'cat /sys/kernel/debug/gfs2/*/glockfd'
node1 'kill $(cat /run/input)'
wait_until 10 node1 '! pidof xfs_io'

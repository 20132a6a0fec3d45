#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a rename on GFS2 can wait for the lock of a file for which another process already waits
# Nodes: 2
# Fs: gfs2
# Clock: auto
# Selection: nightly
# The crash leaves a spinlock held. Without a panic, soft lockups in various functions follow.
node1 'echo 1 >/proc/sys/kernel/panic_on_oops; : >/mnt/old'
node2 'echo data >>/mnt/old'
# Node 2 must write the file before it releases the lock.
fault disk-hang node2 --writes
# mv would wait in stat(2), before the rename.
node1 'exec >/dev/null 2>&1; cat /mnt/old & sleep 2; echo rename /mnt/old /mnt/new | o2work syscalls & sleep 3'
heal
# Linux 6.1 does not retry the rename, which then fails.
expect data node1 'cat /mnt/old /mnt/new 2>/dev/null; :'

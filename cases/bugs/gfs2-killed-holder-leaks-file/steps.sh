#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: GFS2 frees a removed file when the last process that has it open is killed
# Nodes: 2
# Fs: gfs2
# Selection: nightly
node1 'echo data >/mnt/f'
node2 'exec 3</mnt/f; sleep 600 >/dev/null 2>&1 </dev/null & echo $! >/run/pid'
node1 'rm /mnt/f'
expect data node2 'cat /proc/$(cat /run/pid)/fd/3'
# The process closes the file with a signal pending. The audit deleted_files_gone then looks for the inode.
node2 'kill $(cat /run/pid)'
wait_until 10 node2 '! test -e /proc/$(cat /run/pid)/fd/3'

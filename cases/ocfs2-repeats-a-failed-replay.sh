#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: an OCFS2 survivor repeats a replay that has met read errors, and loses no synced write
# Nodes: 2
# Fs: ocfs2
# Modules: o2sleep
# Selection: nightly
# Clock: auto
node2 'echo synced >/mnt/file; sync /mnt/file /mnt'
# The errors start after the super lock, which rules out the bug recovery-ends-after-read-error.
fault park node1 --at __ocfs2_recovery_thread:before:ocfs2_compute_replay_slots:1
fault kill node2
wait_fault 120
fault disk-fail node1 --reads --data
heal 1 # only the park
wait_until 30 expect 'Error -5 recovering node 2' node1 dmesg
heal
expect synced node1 'cat /mnt/file'

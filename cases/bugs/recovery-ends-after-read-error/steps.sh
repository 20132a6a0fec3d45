#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a survivor recovers a dead node even if its first read of the slot map fails
# Nodes: 2
# Fs: ocfs2
# Clock: auto
# Selection: nightly
node2 'echo synced >/mnt/file; sync /mnt/file /mnt'
fault disk-fail node1 --reads --data
fault kill node2
wait_until 120 node1 'dmesg | grep "ocfs2_super_lock:.*status = -5"'
heal
sleep 20
if node1 'grep "Recovery => Pid: -1 *Nodes: *2" /sys/kernel/debug/ocfs2/*/fs_state'; then
  # Every user of the volume would hang, and so would the teardown.
  fault kill node1
  echo 'the recovery thread has ended without recovering the dead node' >&2
  exit 1
fi
expect synced node1 'cat /mnt/file'

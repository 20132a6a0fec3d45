#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: fs/dlm repeats its messages if a connection is reset while a node is sending on it
# Nodes: 2
# Stack: dlm
# Fs: gfs2
# Modules: o2sleep
# Clock: auto
# Selection: nightly
node2 'echo first >/mnt/file; sync'
node1 cat /mnt/file
node2 'echo second >/mnt/file; sync'
# The sender waits with its entry still in the write queue, so the retransmits are appended to that entry.
fault park node1 --at send_to_sock:return:sock_sendmsg:1 --for 2s
fault reset-connections --before CONVERT --from node1
node1 '(cat /mnt/file >/run/new; mv /run/new /run/read) </dev/null >/dev/null 2>&1 &'
wait_until 15 expect 'socket error' node1 dmesg
sleep 20
if node1 'test ! -e /run/read'; then
  # The blocked task would also fail the teardown.
  fault kill node1
  echo 'a read waits for a lock after a connection reset' >&2
  exit 1
fi
expect second node1 cat /run/read

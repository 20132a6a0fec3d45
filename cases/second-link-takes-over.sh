#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: with two corosync links and SCTP, the loss of either link causes no fence, and locks are still granted
# Nodes: 2
# Fs: gfs2
# CorosyncLinks: 2
# DlmProtocol: sctp
# Selection: nightly
# Clock: auto
is_connected() { nodes "corosync-cfgtool -n | grep 'LINK: $1 .* connected'"; }

for link in 0 1; do
  wait_until 60 is_connected $((1 - link))
  fault cut node1 --link $link
  wait_until 60 refuse is_connected $link
  node1 "echo without link $link >/mnt/file"
  expect "without link $link" node2 cat /mnt/file
  heal
done

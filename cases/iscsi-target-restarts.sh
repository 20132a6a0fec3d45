#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a write waits while the iSCSI target restarts, and no node is fenced
# Ready: configured
# Clock: auto
# Selection: nightly
# Modules: iscsi_tcp
# Packages: open-iscsi tgt
# shellcheck source=lab/iscsi.bash
source "$O2LAB_ROOT/lab/iscsi.bash"

iscsi_serve node3
for node in node1 node2; do
  iscsi_login $node
  $node mount /dev/iscsi0 /mnt
done
iscsi_stop node3
node1 '(echo data >/mnt/file && sync /mnt/file && touch /run/written) >/dev/null 2>&1 </dev/null &'
wait_until 30 expect 'detected conn error' node1 dmesg
refuse node1 test -e /run/written
iscsi_serve node3
wait_until 50 node1 test -e /run/written
expect data node2 cat /mnt/file
for node in node1 node2; do
  $node umount /mnt
  iscsi_logout $node
done

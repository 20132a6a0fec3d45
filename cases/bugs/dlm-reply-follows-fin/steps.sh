#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node can leave its last lockspace during the recovery after another node has left
# Nodes: 3
# Stack: dlm
# Fs: gfs2
# Topology: stack-kernel-defaults
# Selection: nightly
# Clock: auto
# umount takes locks, and would wait for the recovery. A separate lockspace leaves only its last step.
nodes 'dlm_tool join space'
for node in node3 node2 node1; do "$node" 'umount /mnt'; done
fault hold --before RCOM_STATUS --from node1 --to node2
node3 'dlm_tool leave space </dev/null >/dev/null 2>&1 &'
wait_fault 30
# dlm_tool would wait too, when it closes the lockspace. This is its request DLM_USER_REMOVE_LOCKSPACE, as a
# struct dlm_write_request that ends with the minor number.
node2 'set -- $(grep dlm_space /proc/misc)
  printf "\6\0\0\0\0\0\0\0\0\0\0\0\5\1\0\0\2\0\0\0$(printf "\\\\%o" $(($1 % 256)) $(($1 / 256)))" >/run/request
  truncate -s 120 /run/request'
node2 '(dd if=/run/request of=/dev/dlm-control; touch /run/left) </dev/null >/dev/null 2>&1 &'
# Node 2 gets the status request only after both nodes have sent their FIN.
wait_until 30 node1 'grep -q LAST_ACK /sys/kernel/debug/dlm/comms/2/state'
heal
wait_until 30 node2 'test -e /run/left'
node1 'dlm_tool leave space'

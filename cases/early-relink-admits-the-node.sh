#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node that died during its join can mount again, also if one survivor relinked it before another began the recovery
# Nodes: 3
# Mode: user
# Selection: nightly
# Clock: auto
cluster=$(node1 'echo /sys/kernel/config/cluster/*')
region=$(node1 "echo $cluster/heartbeat/*/")

relink_on_node2() { node2 "rm $region/node3 && ln -s $cluster/node/node3 $region"; }

# Node 3 joins only node 1, so node 2 has nothing to recover.
die_while_joining() {
  fault kill sender --before ASSERT_JOINED --from node3 --to node2
  node3 '(sleep 1; mount /dev/shared0 /mnt) >/dev/null 2>&1 </dev/null &'
  wait_fault 60
}

recover_from_node1() { # NUMBER_OF_THE_RECOVERY
  node1 "rm $region/node3"
  wait_until 60 expect "recoveries: $1" node1 'echo recoveries: $(dmesg | grep -c "o2dlm: End recovery")'
  for node in node1 node2; do
    wait_until 60 refuse $node 'grep "Recovery =>.*Nodes: *3" /sys/kernel/debug/ocfs2/*/fs_state'
  done
}

boot_and_mount() {
  node1 "ln -s $cluster/node/node3 $region"
  fault power-on node3
  node3 "mkdir -p $region /mnt; for n in 1 2 3; do [ -L $region/node\$n ] || ln -s $cluster/node/node\$n $region; done"
  node3 'mount /dev/shared0 /mnt'
}

# o2dlm admits only the nodes of its live map.
expect_node2_to_refuse_joins() { node2 'grep -x "Live Map: 1 2 " /sys/kernel/debug/o2dlm/*/dlm_state'; }

node3 'umount /mnt'
die_while_joining
relink_on_node2
recover_from_node1 1
boot_and_mount
node3 'echo joined >/mnt/file'
expect joined node2 'cat /mnt/file'

# A link from before the death must not count, whether the node was a member or only joining.
node3 sync
fault kill node3
recover_from_node1 2
expect_node2_to_refuse_joins
relink_on_node2
boot_and_mount

node3 'umount /mnt'
relink_on_node2
die_while_joining
recover_from_node1 3
expect_node2_to_refuse_joins
node2 "rm $region/node3"

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node that has mounted after a death waits for the replay, even if it has relinked the dead node meanwhile
# Nodes: 3
# Mode: user
# Modules: o2sleep
# Selection: nightly
# Clock: auto
cluster=$(node1 'echo /sys/kernel/config/cluster/*')
region=$(node1 "echo $cluster/heartbeat/*/")

relink_node3_on() { $1 "rm -f $region/node3 && ln -s $cluster/node/node3 $region"; }

boot_node3_with_links() { # NUMBER...
  fault power-on node3
  node3 "mkdir -p $region /mnt; for n in $*; do [ -L $region/node\$n ] || ln -s $cluster/node/node\$n $region; done"
}

# The replay makes node 1 the master of the journal lock of node 3.
node2 'umount /mnt'
node3 'umount /mnt'
node1 ': >/mnt/file; sync'
node3 'mount /dev/shared0 /mnt'
fault kill node3
node1 "rm $region/node3"
wait_until 60 expect 'End replay journal' node1 dmesg
wait_until 60 refuse node1 'grep "Recovery =>.*Nodes: *3" /sys/kernel/debug/ocfs2/*/fs_state'
relink_node3_on node1
relink_node3_on node2
boot_node3_with_links 1 2 3
node3 'mount /dev/shared0 /mnt'
# This takes the super lock from node 3, so that a later mount does not wait for it.
node2 'mount /dev/shared0 /mnt && umount /mnt'
node3 'echo synced >>/mnt/file; sync /mnt/file'

# Node 1 keeps its old link, so node 2 mounts beside a dirty journal whose lock is still held.
fault kill node3
relink_node3_on node2
boot_node3_with_links 2 3
node2 'mount /dev/shared0 /mnt'
relink_node3_on node2

fault park node1 --at __ocfs2_recovery_thread:before:ocfs2_super_lock:1
node1 "rm $region/node3"
wait_fault 60
expect synced node2 'cat /mnt/file'
heal

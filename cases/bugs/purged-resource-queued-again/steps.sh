#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a node that leaves a domain frees a lock resource that it has purged after a refused migration
# Nodes: 2
# Topology: kernel-defaults
# Cmdline: slub_debug=FZP
# Clock: auto
# Selection: nightly
# Prints how many resources node2 has outside its domains. The count of a slab cache is exact only if it is poisoned.
lost() {
  node2 'read -r all _ </sys/kernel/slab/o2dlm_lockres/objects
    awk -v n=$all "/^Lock Resources:/ { n -= \$3 } END { print n }" /sys/kernel/debug/o2dlm/*/dlm_state'
}
none_is_lost() {
  local count
  count=$(lost)
  echo "lost resources: $count"
  [ "$count" = 0 ]
}
node2 'grep -qx 1 /sys/kernel/slab/o2dlm_lockres/poison'

# node2 is the master. node1 keeps its reference until its purge, 8 to 12 s later.
node2 'mkdir /dlm/leak && : >/dlm/leak/a'
node1 'mkdir /dlm/leak && : >/dlm/leak/a'
node2 'rm /dlm/leak/a'
fault hold --before MIG_LOCKRES --from node2 --to node1 --for 15s
node1 'rm /dlm/leak/a'

# node1 refuses the migration, because it is dropping its reference. node2 then waits 5 s for its death, and purges meanwhile.
node2 'rmdir /dlm/leak'
wait_fault 10
node2 'dmesg | grep "Waiting on the death of node"'
node1 'rmdir /dlm/leak'
wait_until 10 none_is_lost

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a clone into a setuid file finishes although another node requests the inode lock of that file exclusively
# Nodes: 2
# Selection: nightly
# start NODE NAME COMMAND: runs COMMAND in the background. /run/NAME.pid has its process ID, and /run/NAME.done appears on success.
start() { "$1" "($3 & echo \$! >/run/$2.pid; wait \$! && touch /run/$2.done) >/dev/null 2>&1 </dev/null &"; }
# Succeeds if the command named $2 on node $1 sleeps in a kernel function that matches $3.
sleeps_in() { "$1" "grep -q '$3' /proc/\$(cat /run/$2.pid)/stack"; }

node1 'xfs_io -f -c "pwrite -q -S 0x61 0 16k" /mnt/from; touch /mnt/to; chmod 4755 /mnt/to'
node2 'stat /mnt/to'
node1 'sync; touch /mnt/to; xfs_io -c "pwrite -q -S 0x62 0 16k" /mnt/from'

# The clone writes the source back with both inode locks held. Without CAP_FSETID it then has to clear the setuid bit.
fault disk-hang node1 --writes --data
start node1 clone 'setpriv --bounding-set -fsetid xfs_io -c "reflink -q /mnt/from 0 0 16k" /mnt/to'
wait_until 10 sleeps_in node1 clone remap_file_range_prep
start node2 touch 'touch -c -a /mnt/to'
wait_until 10 sleeps_in node2 touch ocfs2_cluster_lock
heal

wait_until 10 node1 'test -e /run/clone.done ||
  { echo blocked in $(grep -Ehos "ocfs2_(cluster_lock|setattr|xattr_get)" /proc/$(cat /run/clone.pid)/stack | sort -u); false; }'
wait_until 10 node2 test -e /run/touch.done
expect '16384*62' node2 'o2work runs /mnt/to | xargs'
expect -rwxr-xr-x node2 'stat -c %A /mnt/to'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: FIEMAP whose buffer maps the same file reports every extent although another node requests the inode lock exclusively
# Nodes: 2
# Selection: nightly
# start NODE NAME COMMAND: runs COMMAND in the background. /run/NAME.pid has its process ID, and /run/NAME.done appears on success.
start() { "$1" "($3 & echo \$! >/run/$2.pid; wait \$! && touch /run/$2.done) >/dev/null 2>&1 </dev/null &"; }
# Succeeds if the command named $2 on node $1 sleeps in a kernel function that matches $3.
sleeps_in() { "$1" "grep -q '$3' /proc/\$(cat /run/$2.pid)/stack"; }

program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/fiemap.c"
copy "$program" node1:/run/fiemap
rm "$program"

node1 'xfs_io -fd -c "pwrite -q 0 4k" -c "pwrite -q 8k 4k" -c "pwrite -q 16k 4k" /mnt/f'
node2 'stat /mnt/f'
node1 'touch /mnt/f; xfs_io -c fsync -c "fadvise -d 0 20k" -c fiemap /mnt/f'

fault disk-hang node1 --reads --data
start node1 fiemap '/run/fiemap /mnt/f >/run/extents'
wait_until 10 sleeps_in node1 fiemap filemap_fault
start node2 touch 'touch -c -a /mnt/f'
wait_until 10 node2 'test -e /run/touch.done || grep -q ocfs2_cluster_lock /proc/$(cat /run/touch.pid)/stack'
heal

wait_until 10 node1 'test -e /run/fiemap.done ||
  { echo blocked in $(grep -Ehos "ocfs2_(cluster_lock|fault|page_mkwrite)" /proc/$(cat /run/fiemap.pid)/stack | sort -u); false; }'
wait_until 10 node2 test -e /run/touch.done
expect '3 extents: 0 8192 16384' node1 cat /run/extents

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a write, a clone and fallocate remove the capabilities of a file, and fallocate clears its setuid bit
# Nodes: 2
# Selection: nightly
files='buffered direct clone punched truncated untouched'
cap_net_raw=0x0100000200200000000000000000000000000000
node1 "set -e; cd /mnt
  for f in source setuid $files; do xfs_io -f -c 'pwrite -q 0 64k' \$f; chmod 777 \$f; done
  chmod 4777 setuid
  setfattr -n security.capability -v $cap_net_raw $files"

as_user='setpriv --reuid 1000 --regid 1000 --clear-groups'
node2 "set -e; cd /mnt
  $as_user xfs_io -c 'pwrite -q 0 4k' buffered
  $as_user xfs_io -d -c 'pwrite -q 0 4k' direct
  $as_user xfs_io -c 'reflink -q source' clone
  $as_user xfs_io -c 'fpunch 0 4k' punched
  $as_user xfs_io -c 'fpunch 0 4k' setuid
  $as_user xfs_io -c 'truncate 4k' truncated"

expect 'buffered=removed direct=removed clone=removed punched=removed truncated=removed untouched=kept' node1 "for f in $files; do
  if getfattr -n security.capability /mnt/\$f >/dev/null 2>&1; then echo \$f=kept; else echo \$f=removed; fi; done | xargs"
expect '-rwxrwxrwx' node1 'stat -c %A /mnt/setuid'

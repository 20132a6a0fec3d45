#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a direct write into a preallocated or shared extent survives the death of its node after fdatasync
# Clock: auto
# Nodes: 2
# crash_after NAME COMMAND: runs COMMAND on node1, kills node1, and adds what node2 reads from the file NAME to $seen.
# Each write needs a crash of its own, because any commit also saves the writes before it.
seen=
crash_after() {
  if [[ -n $seen ]]; then fault power-on node1; else node1 umount /mnt; fi
  node1 "set -e; mount -t ocfs2 -o commit=600 /dev/shared0 /mnt; cd /mnt; $2"
  fault kill node1
  seen+="$1: $(node2 "o2work runs /mnt/$1" | xargs); "
}

write='xfs_io -d -c "pwrite -q -S 0x62 0 4k" -c fdatasync'
crash_after unwritten "fallocate -l 64k unwritten; sync; $write unwritten"
crash_after shared "xfs_io -fd -c 'pwrite -q -S 0x61 -b 64k 0 64k' shared; cp --reflink=always shared clone; sync; $write shared"
expect 'unwritten: 4096*62 61440*00; shared: 4096*62 61440*61;' echo "$seen"

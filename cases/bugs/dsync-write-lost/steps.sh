#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: writes with O_DIRECT|O_SYNC or RWF_DSYNC survive the death of their node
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

crash_after direct 'fallocate -l 64k direct; sync; xfs_io -d -s -c "pwrite -q -S 0x61 0 4k" direct'
crash_after both 'fallocate -l 64k both; sync; xfs_io -d -c "pwrite -q -V 1 -D -S 0x64 0 4k" both'
crash_after flag 'fallocate -l 64k flag; sync; xfs_io -c "pwrite -q -V 1 -D -S 0x62 0 4k" flag'
crash_after buffered 'fallocate -l 64k buffered; sync; xfs_io -s -c "pwrite -q -S 0x63 0 4k" buffered'
# umount waits for the recovery of node1's local allocator. Otherwise the audit after a failure would also report leaked clusters.
node2 umount /mnt
expect 'direct: 4096*61 61440*00; both: 4096*64 61440*00; flag: 4096*62 61440*00; buffered: 4096*63 61440*00;' echo "$seen"

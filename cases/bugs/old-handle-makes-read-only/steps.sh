#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a file handle of an earlier file system on the same disk is refused as stale
# Nodes: 1
# Modules: loop
# Selection: nightly
program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/handle.c"
copy "$program" node1:/run/handle
rm "$program"
disk=$(node1 'mkdir /run/volume; truncate -s 128m /run/image; losetup -f --show /run/image')
format_and_mount() { # JOURNAL_SIZE
  node1 "echo y | mkfs.ocfs2 -q -F -M local -b 4096 -C 4096 -J size=$1 --nodiscard $disk && mount -t ocfs2 $disk /run/volume"
}

# The inodes follow the journal, so the second mkfs does not overwrite those of the first.
format_and_mount 16M
node1 'touch /run/volume/file && /run/handle save /run/volume/file >/run/saved && umount /run/volume'
format_and_mount 4M
result=$(node1 '/run/handle open /run/volume </run/saved')
node1 "umount /run/volume && losetup -d $disk"
expect 'Stale file handle' echo "$result"

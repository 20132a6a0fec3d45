#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: mounted.ocfs2 does not list an unreadable disk with the UUID of another disk
# Nodes: 2
# Volumes: 2
# Ready: o2cb
for volume in 0 1; do # only the disk that is listed second reproduces the bug
  fault disk-fail node2 --reads --volume "$volume"
  node2 'echo 3 >/proc/sys/vm/drop_caches'
  listed=$(node2 mounted.ocfs2 -d)
  echo "$listed"
  twice=$(grep -o '[0-9A-F]\{32\}' <<<"$listed" | sort | uniq -d)
  [ -z "$twice" ] || { echo "two disks with one UUID: $twice"; exit 1; }
  heal
done

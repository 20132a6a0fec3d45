#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a mount of GFS2 after a crash keeps the pending changes of the quotas
# Nodes: 2
# Volumes: 2
# Ready: configured
# Fs: gfs2
# Selection: nightly
# With small blocks, a mount needs longer to read the file of pending changes.
{
  echo 'volume gfs2 nodes=1 block=1024 options=quota=on'
  echo 'node1 write a offset=0 length=8192 byte=0x61'
  for user in $(seq 1000 1007); do
    echo "node1 chown a uid=$user"
    echo 'node1 fsync a'
    echo 'power-cut lose-percent=100'
  done
} | fuzz_program

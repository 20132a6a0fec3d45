#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a write to an open GFS2 file sets its mtime when another node has had the file in between
# Fs: gfs2
# Selection: nightly
node2 'echo one >/mnt/f; mkfifo /run/go
  (exec 3<>/mnt/f; touch /run/open; read -r line </run/go; echo two >&3; touch /run/done) >/dev/null 2>&1 </dev/null &'
wait_until 10 node2 test -e /run/open
node1 'touch -d 2001-06-01 /mnt/f'
node2 'echo >/run/go'
wait_until 10 node2 test -e /run/done
expect two node1 'cat /mnt/f'
[ "$(node1 'date -r /mnt/f +%Y')" != 2001 ] || { echo 'the mtime is still in 2001 after the write'; exit 1; }

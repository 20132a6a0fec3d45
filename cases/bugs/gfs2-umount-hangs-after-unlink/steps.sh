#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a GFS2 node can unmount after it has removed a file that another node keeps open
# Nodes: 2
# Fs: gfs2
# Selection: nightly
node1 'echo data >/mnt/f'
node2 'mkfifo /run/go; exec 3</mnt/f; cat /run/go >/dev/null 2>&1 </dev/null & echo $! >/run/pid'
node1 'rm /mnt/f'
node1 '(umount /mnt && touch /run/umount.done) >/dev/null 2>&1 </dev/null &'
wait_until 20 node1 'test -e /run/umount.done ||
  { echo blocked in $(grep -Ehos "gfs2_gl_hash_clear" /proc/[0-9]*/stack | sort -u); false; }'
expect data node2 'cat /proc/$(cat /run/pid)/fd/3'
# A signal would trigger gfs2-killed-holder-leaks-file.
node2 'echo >/run/go'
wait_until 10 node2 '! test -e /proc/$(cat /run/pid)/fd/3'

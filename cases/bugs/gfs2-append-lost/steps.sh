#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: GFS2 keeps all lines that several nodes append at the same time, buffered or with O_DIRECT
# Fs: gfs2
# Selection: nightly
# together NAME COMMAND: runs COMMAND on each node as soon as all three are ready for it, so that the appends overlap.
together() {
  nodes "touch /mnt/ready.$1.\$(hostname) && timeout 30 sh -c 'until [ \$(ls /mnt | grep -c ready.$1) = 3 ]; do :; done' && $2"
}

together buffered 'for i in $(seq 100); do echo $(hostname) $i >>/mnt/buffered; done'
nodes 'for i in $(seq 30); do printf "%-4095s\n" "$(hostname) $i"; done >/run/lines'
together direct 'dd if=/run/lines of=/mnt/direct bs=4k oflag=append,direct conv=notrunc status=none'
# GFS2 may drop the glock in the middle of a write of more than seven pages, and does so for more than 1 MiB.
together large 'dd if=/dev/zero of=/mnt/large bs=2M count=3 oflag=append conv=notrunc status=none'
left=$(node1 'sort -u /mnt/buffered | wc -l; sort -u /mnt/direct | wc -l; echo $(($(stat -c %s /mnt/large) / 1024))' | xargs)
[ "$left" = '300 90 18432' ] || { echo "appends were lost: 300 lines, 90 direct lines and 18432 KiB became $left"; exit 1; }
[ "$(node1 'cut -d " " -f 1 /mnt/buffered | uniq | wc -l')" -gt 3 ] || { echo 'the nodes did not append at the same time'; exit 1; }

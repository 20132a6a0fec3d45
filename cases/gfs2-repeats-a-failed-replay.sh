#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a GFS2 survivor repeats a replay that has met read errors or a damaged block, and can then flush its own log
# Nodes: 2
# Stack: dlm
# Fs: gfs2
# Mount: statfs_quantum=3600
# Selection: nightly
# Clock: auto
# The mount option keeps gfs2_quotad from meeting the read errors, after which the node would withdraw.
journal=$(node2 'cat /sys/fs/gfs2/*/lock_module/jid')
size=$(node1 'stat -fc %S /mnt')
node2 'echo synced >/mnt/file; sync /mnt/file /mnt'
# The replay must wait until the journal is damaged.
fault fence-hang --may-miss
fault kill node2
block=$(node1 "gfs2_edit -p journal$journal /dev/shared0 | awk '/Log descriptor, type 300/ { block = \$1 } END { print block }'")
write_block="dd of=/dev/shared0 bs=$size seek=$((block)) count=1 oflag=direct status=none"
node1 "dd if=/dev/shared0 of=/run/block bs=$size skip=$((block)) count=1 iflag=direct status=none && $write_block if=/dev/zero"
fault disk-fail node1 --reads
heal 1 # only the power switch
wait_until 60 expect "jid=$journal: Failed" node1 dmesg
heal
wait_until 30 expect "jid=$journal: Failed" node1 "dmesg | sed -n '/Replaying journal/,\$p'"
node1 "$write_block if=/run/block"
node1 '(cat /mnt/file && echo again >>/mnt/file && sync && echo flushed) >/run/output 2>&1 &'
wait_until 60 expect 'synced flushed' node1 'xargs </run/output'

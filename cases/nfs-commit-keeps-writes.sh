#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a large append that an NFS client has synced survives the death of the server
# Stack: any
# Selection: nightly
# Modules: nfsd nfsv4
# Packages: nfs-kernel-server
# shellcheck source=lab/nfs.bash
source "$O2LAB_ROOT/lab/nfs.bash"

# nfs-failover-keeps-writes.sh tests stable writes. The two need a crash each, because any commit saves all earlier writes.
nfs_serve node1
nfs_mount node3
# The file stays open, because OCFS2 may commit its journal after the last close.
holder=$(node3 'exec 3>/nfs/file && { setsid sleep 900 >/dev/null 2>&1 & echo $!; }')
node3 'xfs_io -f -c "pwrite -q -S 0x61 -b 1m 0 2m" /run/data'
# By default, the journal is committed after 5 s, which may be before the kill. For --options-mode, see the bug
# remount-fails-on-dlm.
node1 'mount --options-mode ignore -o remount,commit=600 /mnt && sync'
# The client sends data that needs several requests as unstable writes, and then a COMMIT.
node3 'dd if=/run/data of=/nfs/file bs=1M conv=fsync,notrunc'
node3 'grep -E "COMMIT: [1-9]" /proc/self/mountstats'

fault kill node1
# Without a server, the client cannot send the data again, which would hide a loss.
size=$(node2 stat -c %s /mnt/export/file)
contents=$(node2 o2work runs /mnt/export/file | xargs)

nfs_serve node2
node3 "kill $holder"
wait_until 150 node3 umount /nfs
nfs_stop node2
((size == 2097152)) || { echo "committed writes were lost: $size of 2097152 bytes are left"; exit 1; }
expect '[2097152*61]' echo "[$contents]"

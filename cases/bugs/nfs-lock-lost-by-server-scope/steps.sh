#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: an NFS client keeps its lock when the service moves to a node with another host name
# Modules: nfsd nfsv4
# Packages: nfs-kernel-server
# shellcheck source=lab/nfs.bash
source "$O2LAB_ROOT/lab/nfs.bash"

nfs_scope=''
nfs_serve node1
nfs_mount node3
# The client turns flock(2) into a POSIX lock on the server.
holder=$(nfs_hold_lock node3 /nfs/locked)
refuse node1 o2work lock /mnt/export/locked --posix --try
nfs_save_clients node1

fault kill node1
nfs_serve node2
# The server opens no file until the client has finished its recovery.
node3 'timeout 150 touch /nfs/after'
# The server has waited for this client, so it would have granted a reclaim.
expect 'all clients done reclaiming' node2 dmesg
if node2 o2work lock /mnt/export/locked --posix --try; then lost=yes; fi
node3 "kill $holder"
wait_until 30 node3 umount /nfs
nfs_stop node2
[[ -z ${lost-} ]] || { echo 'the client has lost its lock'; exit 1; }

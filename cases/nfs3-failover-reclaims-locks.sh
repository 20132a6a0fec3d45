#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the lock of an NFSv3 client holds in the whole cluster, and the client reclaims it from the next server
# Fs: gfs2
# Selection: nightly
# Clock: auto
# Modules: nfsd nfsv3
# Packages: nfs-kernel-server
# shellcheck source=lab/nfs.bash
source "$O2LAB_ROOT/lab/nfs.bash"
nfs_version=3

nfs_serve node1
nfs_mount node3
expect ,vers=3, node3 grep /nfs /proc/mounts
holder=$(nfs_hold_lock node3 /nfs/locked)
refuse node2 o2work lock /mnt/export/locked --posix --try
nfs_save_clients node1

fault kill node1
node2 o2work lock /mnt/export/locked --posix --timeout-ms 60000

nfs_serve node2
# Polling with a lock of its own could make the reclaim fail.
wait_until 90 expect ' WR ' node2 dlm_tool plocks volume0
refuse node2 o2work lock /mnt/export/locked --posix --try
node3 "kill $holder"
node2 o2work lock /mnt/export/locked --posix --timeout-ms 180000
wait_until 30 node3 umount /nfs
nfs_stop node2

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a directory that an NFS server has acknowledged survives the death of that server
# Modules: nfsd nfsv4
# Packages: nfs-kernel-server
# shellcheck source=lab/nfs.bash
source "$O2LAB_ROOT/lab/nfs.bash"

nfs_serve node1
nfs_mount node3
# By default, the journal is committed after 5 s, which may be before the kill.
node1 'mount -o remount,commit=600 /mnt && sync'
node3 mkdir /nfs/directory

fault kill node1
nfs_serve node2
wait_until 30 node3 umount /nfs
nfs_stop node2
node2 test -d /mnt/export/directory || { echo 'the acknowledged directory is lost'; exit 1; }

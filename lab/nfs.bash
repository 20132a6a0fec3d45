# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Commands for script cases that export the volume with the kernel's NFS server; see lab/docs/topologies.md. A script needs:
#   # Modules: nfsd nfsv4
#   # Packages: nfs-kernel-server
#   source "$O2LAB_ROOT/lab/nfs.bash"

# 3, 4.0, 4.1 or 4.2. Version 3 needs the module nfsv3 instead of nfsv4.
nfs_version=${nfs_version:-4.2}
# The address of the service, which moves with the server. Nodes have 10.77.0.1 to 10.77.0.16.
nfs_address=10.77.0.100
nfs_export_options=rw,sync
# A client reclaims its locks only from a server with the same scope. The kernel derives the scope from the host name of the
# process that starts the server. If this variable is empty, each node uses its own name.
nfs_scope=nfs-service

# nfs_name_service NODE: sm-notify and rpc.statd identify an NFSv3 server by the name of its address.
nfs_name_service() { "$1" "grep -qwF $nfs_address /etc/hosts || echo $nfs_address nfs-service >>/etc/hosts"; }

# nfs_serve NODE: exports /mnt/export from the node, and gives the node the address of the service. The list of clients that may
# reclaim their locks is on the volume, so that the next server finds it. fsid=0 gives all servers the same file handles.
nfs_serve() {
  local versions='--no-nfs-version 3' start_statd=: notify_clients=:
  if [[ $nfs_version == 3 ]]; then
    nfs_name_service "$1" || return
    versions='--nfs-version 3'
    start_statd="mkdir -p /mnt/nfs-state/sm /mnt/nfs-state/sm.bak; rpc.statd --no-notify -n $nfs_address -P /mnt/nfs-state"
    # NFSv3 clients reclaim their locks when the address that they have mounted announces a restart.
    notify_clients="sm-notify -f -v $nfs_address -P /mnt/nfs-state"
  fi
  "$1" "set -e
    mkdir -p /mnt/export /mnt/nfs-state /run/rpc_pipefs
    mountpoint -q /proc/fs/nfsd || mount -t nfsd nfsd /proc/fs/nfsd
    mountpoint -q /run/rpc_pipefs || mount -t rpc_pipefs sunrpc /run/rpc_pipefs
    pidof rpcbind >/dev/null || rpcbind
    nfsdcld --pipefsdir=/run/rpc_pipefs --storagedir=/mnt/nfs-state
    exportfs -o $nfs_export_options,fsid=0,no_subtree_check,no_root_squash 10.77.0.0/24:/mnt/export
    $start_statd
    rpc.mountd $versions
    unshare --uts sh -c 'hostname ${nfs_scope:-$1} && rpc.nfsd $versions 4'
    device=\$(ip -oneline address show to 10.77.0.0/24 | awk '{ print \$2; exit }')
    ip address add $nfs_address/24 dev \$device
    busybox arping -q -U -c 1 -I \$device $nfs_address || :
    $notify_clients"
}

# nfs_stop NODE: stops the server, so that the volume can be unmounted.
nfs_stop() {
  "$1" "set -e
    ip address flush to $nfs_address/32
    rpc.nfsd 0
    exportfs -ua
    exportfs -f
    kill \$(pidof rpc.mountd rpc.statd nfsdcld)"
  wait_until 30 refuse "$1" pidof rpc.mountd rpc.statd nfsdcld
}

# nfs_mount NODE: makes the node a pure client. It unmounts the volume and mounts the export on /nfs.
nfs_mount() {
  local path=/
  if [[ $nfs_version == 3 ]]; then
    path=/mnt/export
    nfs_name_service "$1" || return
    "$1" '{ pidof rpcbind || rpcbind; } >/dev/null && rpc.statd' || return
  fi
  "$1" "umount /mnt && mkdir -p /nfs && mount -t nfs -o vers=$nfs_version,hard,timeo=50 $nfs_address:$path /nfs"
}

# nfs_hold_lock NODE FILE: starts a process that holds an exclusive lock on the file until it is killed, and prints its PID.
nfs_hold_lock() {
  "$1" "exec 3>$(printf %q "$2") && flock 3 && { setsid sleep infinity >/dev/null 2>&1 & echo \$!; }"
}

# nfs_save_clients NODE: makes the server's list of clients durable. nfsdcld commits a change by deleting its SQLite journal, and
# does not sync the directory. So the next server would not know a client that connected in the last seconds before a crash.
nfs_save_clients() { "$1" sync -f /mnt/nfs-state; }

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: when an NFS server dies and another node takes over, the client's acknowledged writes and file handles survive
# Stack: any
# Selection: nightly
# Modules: nfsd nfsv4
# Packages: nfs-kernel-server
# shellcheck source=lab/nfs.bash
source "$O2LAB_ROOT/lab/nfs.bash"

acknowledged() { node3 "awk '/^ack/ { last = \$2 } END { print last + 0 }' /run/acks"; }
has_acknowledged() { (($(acknowledged) >= $1)); }
stored_records() { # prints the number of records that node2 reads, and fails if one is damaged
  local summary last
  summary=$(node2 o2work check /mnt/export/log) || return
  last=$(sed -n 's/.* last=\([0-9]*\).*/\1/p' <<<"$summary")
  echo "${last:-0}"
}

nfs_serve node1
nfs_mount node3
node3 'mkdir /nfs/directory && echo content >/nfs/directory/file'
# This process holds the handles of a directory and of a file. After the renames, no lookup by name can replace them.
holder=$(node3 'cd /nfs/directory && exec 3<file && { setsid sleep 900 >/dev/null 2>&1 & echo $!; }')
node3 touch /nfs/log
node1 'cd /mnt/export && mv directory/file directory/renamed && mv directory moved && sync'
writer=$(node3 'setsid o2work append /nfs/log --node 3 --interval-ms 100 >/run/acks 2>&1 & echo $!')
wait_until 60 has_acknowledged 10
synced=$(acknowledged)
node1 sync -f /mnt
wait_until 60 has_acknowledged $(($(acknowledged) + 10))

fault kill node1
# Without a server, the client cannot send any record again, which would hide a loss.
before=$(acknowledged)
survived=$(stored_records)
((survived >= synced)) || { echo "writes were lost despite a sync on the server: $survived of $synced are left"; exit 1; }

nfs_serve node2
wait_until 150 has_acknowledged $((before + 20))
expect content node3 "dd if=/proc/$holder/fd/3 iflag=direct status=none"
expect renamed node3 "ls /proc/$holder/cwd/"
node3 "kill $holder $writer"
wait_until 30 node3 umount /nfs
nfs_stop node2
# The records that the first server has lost leave a gap, for which o2work fails.
stored=$(node2 'o2work check /mnt/export/log || :' | sed -n 's/^records=\([0-9]*\).*/\1/p')
expect torn=0 node2 'o2work check /mnt/export/log || :'
lost=$((survived < before ? before - survived : 0))
((stored + lost >= $(acknowledged))) || { echo "writes to the second server were lost: $stored records are left"; exit 1; }
# This check is late, so that the others also run on a kernel with the bug dsync-write-lost.
((lost == 0)) || { echo "acknowledged writes were lost: $survived of $before records are left"; exit 1; }
node2 o2work check /mnt/export/log

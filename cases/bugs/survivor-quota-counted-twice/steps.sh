#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: the quota usage of a node is counted once if the node dies soon after it has recovered another node
# Nodes: 2
# Ready: heartbeat
# Format: --fs-features=usrquota
# Clock: auto

# charge NODE USER: the file stays open, so that the node keeps the usage in its local quota file.
charge() {
  "$1" "cd /mnt && exec 3>$1-$2 && chown $2 $1-$2 && fallocate -l 1M $1-$2 && sync && { sleep 9999 </dev/null >/dev/null 2>&1 & }"
}
# usage NODE USER
usage() { "$1" repquota -u -n /mnt | awk -v id="#$2" '$1 == id { print "used:", $3, "KiB, files:", $6 }'; }

# The next periodic sync would correct the local quota file. By default, it comes within 10 s.
node1 tunefs.ocfs2 --usrquota-sync-interval 3600000 /dev/shared0
nodes mount -t ocfs2 -o usrquota /dev/shared0 /mnt
charge node1 1001
charge node2 1001
fault kill node2
wait_until 200 expect 'used: 2048 KiB, files: 2' usage node1 1001

# The entry of this user is recovered last, and so shows that the second recovery has ended.
charge node1 1002
fault kill node1
fault power-on node2
node2 mount -t ocfs2 -o usrquota /dev/shared0 /mnt
wait_until 200 expect 'used: 1024 KiB, files: 1' usage node2 1002
expect 'used: 2048 KiB, files: 2' usage node2 1001

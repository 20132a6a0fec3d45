#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a lock request causes no warning if the connection of its master is removed before the lockspace is stopped
# Nodes: 2
# Stack: dlm
# Fs: gfs2
# Clock: auto
# Selection: nightly
# Node 2 masters the lock.
node2 'exec 9>/mnt/file; flock -s 9; sleep 1d >/dev/null 2>&1 </dev/null &'
node1 'cat /mnt/file'

# The lockspace cannot work without the connection, so the audits must not use node 1.
node1 'echo 1 >/proc/sys/kernel/panic_on_warn'
# dlm_controld removes this directory when corosync has lost a node, and may stop the lockspace only some milliseconds later.
node1 'rmdir /sys/kernel/config/dlm/cluster/comms/2 || exit; (sleep 2; flock -s /mnt/file true) >/dev/null 2>&1 </dev/null &'
sleep 10
fault kill node1

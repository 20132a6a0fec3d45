#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a clone that exceeds the quota leaves no extents in its target
# Nodes: 1
# Format: --fs-features=refcount,usrquota
# Clock: auto
# Selection: nightly
node1 o2work syscalls <<'END'
chmod /mnt 0777
quotaon /dev/shared0 USRQUOTA
as 1000 write /mnt/source 0 64k 1
setquota /dev/shared0 USRQUOTA 1000 64 0
END
expect EDQUOT node1 'echo as 1000 clone /mnt/source /mnt/clone | o2work syscalls'
expect '0 0' node1 "stat -c '%s %b' /mnt/clone"

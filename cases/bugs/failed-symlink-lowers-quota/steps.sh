#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: a symlink that exceeds the quota leaves the usage unchanged
# Nodes: 1
# Format: -b 1024 --fs-features=usrquota
# Clock: auto
node1 o2work syscalls <<'END'
chmod /mnt 0777
quotaon /dev/shared0 USRQUOTA
as 1000 write /mnt/file 0 64k 1
setquota /dev/shared0 USRQUOTA 1000 64 0
END
expect EDQUOT node1 'echo "as 1000 symlink _{4000} /mnt/link" | o2work syscalls'
expect 'inodes=1 ' node1 'echo getquota /dev/shared0 USRQUOTA 1000 | o2work syscalls'

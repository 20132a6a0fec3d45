#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: direct reads return the data of a file while it is being defragmented
# Nodes: 1
# The defragmenter moves an extent only if the extent is shorter than its file.
node1 'xfs_io -fd -c "pwrite -q -S 0x61 -b 256k 0 256k" -c "truncate 4m" /mnt/f; sync'
before=$(node1 'xfs_io -c fiemap /mnt/f')
node1 'defragfs.ocfs2 /mnt/f'
[ "$(node1 'xfs_io -c fiemap /mnt/f')" != "$before" ]

node1 'set -e
  (for i in $(seq 30); do defragfs.ocfs2 /mnt/f >/dev/null || break; done; echo $i >/run/moves) &
  until [ -e /run/moves ]; do dd if=/mnt/f bs=4k count=64 iflag=direct status=none || touch /run/failed; done | tr -d a | wc -c >/run/wrong
  wait'
refuse node1 'test -e /run/failed'
expect 30 node1 'cat /run/moves'
expect 'wrong bytes: 0.' node1 'echo "wrong bytes: $(cat /run/wrong)."'

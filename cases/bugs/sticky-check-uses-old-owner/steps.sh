#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: after a chown on another node, only the new owner can remove a file from a sticky directory
# Nodes: 2
# Fs: ocfs2
# Selection: nightly
node2 'mkdir -m 1777 /mnt/tmp && cd /mnt/tmp && touch seen a b && chown 7 seen a b'
node1 'cd /mnt/tmp && chown 8 seen a b'

# rm would call stat first, which refreshes the cached owner.
try='try() { setpriv --reuid $1 --regid $1 --clear-groups unlink /mnt/tmp/$2 2>&1 | grep -o "[^:]*$" || echo removed; }'

expect 8 node2 'stat -c %u /mnt/tmp/seen'
expect 'after stat, old owner: Operation not permitted, new owner: removed' \
  node2 "$try; echo after stat, old owner: \$(try 7 seen), new owner: \$(try 8 seen)"
expect 'old owner: Operation not permitted, new owner: removed' \
  node2 "$try; echo old owner: \$(try 7 a), new owner: \$(try 8 b)"

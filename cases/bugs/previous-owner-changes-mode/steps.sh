#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guards: permission to change the mode, ACL or flags of a file follows the owner and the flags that another node has set
# Nodes: 2
# Selection: nightly
program=$(mktemp)
cc -static -o "$program" "$(dirname "$0")/change.c"
copy "$program" node1:/run/change
rm "$program"

node1 'cd /mnt; touch mode acl flags immutable received; chown 1000 mode acl flags immutable; chmod 755 /run/change; mkfifo /run/go
  setpriv --reuid 1000 --regid 1000 --clear-groups /run/change <>/run/go >/run/result 2>&1 &'
wait_until 10 node1 grep -q ready /run/result
node2 'cd /mnt; chown 0 mode acl flags; chattr +i immutable; chown 1000 received'
node1 'echo >/run/go'
wait_until 10 node1 grep -q received /run/result
node2 'chattr -i /mnt/immutable'
expect 'mode=denied acl=denied flags=denied immutable=denied received=allowed' node1 'xargs </run/result'

# chown clears a setuid bit that another node has just set.
node1 'touch /mnt/setuid; chown 1000 /mnt/setuid; chmod 755 /mnt/setuid'
node2 'chmod 4755 /mnt/setuid'
node1 '/run/change /mnt/setuid'
expect 'root -rwxr-xr-x' node2 'stat -c "%U %A" /mnt/setuid'

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests o2member's command line and its OCF wrapper on this host, without a cluster.
# usage: O2MEMBER=PROGRAM cli_test.sh
set -euo pipefail

unset CDPATH
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=images/expect.sh
. "$here/../../expect.sh"
ln -s "$(realpath "$O2MEMBER")" "$work/o2member"
export PATH=$work:$PATH

agent=$here/../ocf/o2member
expect 0 'usage: o2member ocf ACTION' o2member --help
expect 2 'a command is missing' o2member
expect 2 'unknown command' o2member frob
expect 2 'unknown option --speed' o2member sync --speed 1
expect 2 '--link needs a value' o2member sync --link
expect 2 'from 0 to 7' o2member sync --link 8
expect 2 'from 0 to 7' o2member watch --fence true --link 8
expect 2 'from 0 to 65535' o2member watch --fence true --port x
expect 2 'from 0 to 3600000' o2member watch --fence true --fence-timeout x
expect 2 'would kill every fence command' o2member watch --fence true --fence-timeout 0
expect 2 'in milliseconds' o2member watch --fence true --stall-timeout 120
expect 2 'needs --fence, or sbd' env -u SBD_DEVICE o2member watch --volume /dev/null
expect 2 'sbd message. exits with 0 even if' o2member watch --fence 'sbd -d /dev/null message node2 reset #'
expect 2 'unknown command or wrong arguments: sbd' o2member sbd
expect 6 'sbd has no disk' env -u SBD_DEVICE o2member sbd node2
expect 1 'cannot read msgwait' env SBD_DEVICE=/dev/null o2member sbd node2
expect 2 'uppercase hexadecimal' o2member watch --volume 0123 --fence true
expect 2 'DEVICE must be an absolute path, not frob' o2member check frob
expect 2 '--nodes must be all or own' o2member check --nodes some
expect 5 'is it running' o2member sync

# Reads the watch's log until a line contains $1. Fails if the watch exits first.
wait_for_log() { while read -r -t 60 line <&3; do [[ "$line" != *"$1"* ]] || return 0; done; return 1; }
if [ "$(id -u)" -eq 0 ]; then
  mkfifo "$work/log"
  o2member watch --fence true 2>"$work/log" &
  watch=$!
  exec 3<"$work/log"
  expect 0 '' wait_for_log 'is it running'
  # With CAP_SYS_RESOURCE the watch must have PF_MEMALLOC_NOIO, which keeps its memory reclaim from doing I/O.
  if (( 16#$(sed -n "s/^CapEff:[[:space:]]*//p" "/proc/$watch/status") >> 24 & 1 )); then
    expect 0 "" test $(( $(cut -d" " -f9 "/proc/$watch/stat") & 0x80000 )) -ne 0
  fi
  kill -HUP "$watch"
  expect 0 '' wait_for_log 'reloading corosync'
  kill "$watch"
  status=0
  wait "$watch" || status=$?
  expect 0 '' test "$status" -eq 0
  exec 3<&-
fi

ln -s o2member "$work/mount.o2member"
ln -s o2member "$work/umount.ocfs2"
expect 0 "o2member umount DIRECTORY" o2member --help
expect 1 "usage: mount.o2member DEVICE DIRECTORY" mount.o2member /dev/null
expect 1 "usage: o2member mount DEVICE" o2member mount /dev/null "$work" -q
expect 1 "usage: umount.ocfs2 DIRECTORY" umount.ocfs2 -f
if [ "$(id -u)" -eq 0 ]; then
  expect 32 "^mount.o2member: /dev/null is not a block device" mount.o2member /dev/null "$work" -o rw
  expect 32 "^o2member mount: /dev/null is not a block device" o2member mount -v /dev/null "$work"
  expect 32 "not mounted|no mount point" umount.ocfs2 "$work/none" -n
else
  expect 1 "only root" mount.o2member /dev/null "$work"
  expect 1 "only root" umount.ocfs2 "$work"
fi

expect 3 'no such action: frob' "$agent" frob
expect 3 'no such action' "$agent"
expect 6 'parameter device is not set' "$agent" validate-all
export OCF_RESKEY_device=/dev/null OCF_RESKEY_directory=$work/none
expect 7 '' "$agent" monitor
expect 6 'ext4 is not supported' env OCF_RESKEY_fstype=ext4 "$agent" start
expect 6 'parameter link must be a number' env OCF_RESKEY_link=8 "$agent" start
expect 6 'parameter port must be a number' env OCF_RESKEY_port=0 "$agent" start
expect 6 'stall_timeout must be a number of seconds' env OCF_RESKEY_stall_timeout=2min "$agent" start
expect 6 'force_unmount must be true or false' env OCF_RESKEY_force_unmount=safe "$agent" start
expect 1 'called by hand' "$agent" start
expect 0 'Package-Blacklist:: "corosync' apt-config -c "$here/../debian/51o2member" dump Unattended-Upgrade
for action in start stop monitor notify validate-all meta-data; do
  expect 0 "<action name=\"$action\"" "$agent" meta-data
done
for parameter in device directory fstype options cluster configfs link port force_unmount stall_timeout; do
  expect 0 "<parameter name=\"$parameter\"" "$agent" meta-data
done
if command -v xmllint >/dev/null; then
  expect 0 "" xmllint --noout "$here"/../{volume,sbd,service}.xml
  "$agent" meta-data | grep -v DOCTYPE >"$work/meta.xml"
  expect 0 '' xmllint --noout "$work/meta.xml"
  schema=/usr/share/resource-agents/metadata.rng
  [ ! -f $schema ] || expect 0 'validates' xmllint --noout --relaxng $schema "$work/meta.xml"
fi

ln -s o2member "$work/fence_o2sbd"
expect 0 '<resource-agent name="fence_o2sbd"' fence_o2sbd metadata
expect 1 'no such action: on' fence_o2sbd on node2
if command -v xmllint >/dev/null; then
  fence_o2sbd metadata >"$work/fence.xml"
  schema=/usr/share/cluster/relaxng/metadata.rng
  [ ! -f $schema ] || expect 0 'validates' xmllint --noout --relaxng $schema "$work/fence.xml"
fi

printf '%d passed, %d failed\n' "$passed" "$failed"
[ "$failed" -eq 0 ]

#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests plain Debian servers with our packages (servers.sh), step by step:
#   up        three of them boot
#   manual    the commands of o2member(8) are typed, word for word, up to the volume that fails over
#   failover  node3 loses power while it writes: it is fenced, its journal replayed, and it comes back
#   update    Debian's update of the kernel: booted node by node, while the others write
#   upgrade   o2member gets its next release, node by node, while all write; node3 that of the modules too
#   modules   node3 boots with the kernel's own modules: it does not mount, and says why
#   removal   without our packages: Debian's own o2cb and disk heartbeat have the volume, as the manual says
#   daily     on node1: the volume is enlarged, gets a service, and goes into standby under a shell for an upgrade of corosync
#   split     of two servers: the network between them fails, and the one that the manual delays survives
#   off       unmounted and shut down, for whoever checks the volume
# No acknowledged write may be lost. Needs root and the image of `servers.sh build`.
# usage: servers_test.sh [--keep] [--two] [--release RELEASE] [STEP...]
#   --keep     leaves the servers, so that single steps can follow; STEP: if none is named, all but daily and split
#   --two      two servers, of which node2 loses power; without a STEP: up manual failover daily split off
# $SERVERS/steps has each step with its seconds, $SERVERS/nodeN.console its console, nodeN.journal its journal.
set -euo pipefail
export LC_ALL=C

unset CDPATH
here=$(cd "$(dirname "$0")" && pwd)
manual=$here/../agent/o2member.8
servers=$here/servers.sh
state=${SERVERS:-$here/../../build/servers/state}
acked=$state/acked # what writers were told is on disk, a file each
all_steps='up manual failover update upgrade modules removal daily split off'
usual_steps=${all_steps/daily split /}
keep=no release=() two=() nodes=(1 2 3)
while [[ ${1:-} == --* ]]; do
  case $1 in
    --keep) keep=yes ;;
    --release) release=("${2:?RELEASE is missing}") && shift ;;
    --two) two=(--two) nodes=(1 2) usual_steps='up manual failover daily split off' ;;
    *) sed -n '/^# usage/,/^#   --two/s/^# //p' "$0" >&2; exit 2 ;;
  esac
  shift
done
for step; do
  [[ " $all_steps " == *" $step "* ]] || { echo "servers_test.sh: no such step: $step; there are: $all_steps" >&2; exit 2; }
done
declare -A writer=() file=() # by node
finish() {
  local node
  for node in "${!writer[@]}"; do kill "${writer[$node]}" 2>/dev/null || true; done
  if [ $keep = no ]; then "$servers" down; fi
}
trap finish EXIT

say() { printf '[%4d s] %s\n' $SECONDS "$1"; }
fail() {
  say "FAILED: $1"
  keep_journals
  exit 1
}
on() { "$servers" run "$@"; }
keep_journals() { # of those that run
  local node
  for node in 1 2 3; do
    if [ -e "$state/node$node.pid" ]; then
      timeout 120 "$servers" run $node "journalctl --no-pager" </dev/null >"$state/node$node.journal" 2>/dev/null || true
    fi
  done
}

# Asks until COMMAND succeeds; what it said last is told when the time is over.
wait_for() { # WHAT LIMIT COMMAND...
  local what=$1 end=$((SECONDS + $2)) last
  shift 2
  until last=$("$@" 2>&1 </dev/null); do
    ((SECONDS < end)) || fail "$what: not yet; last seen: $last"
    sleep 1
  done
  say "$what"
}

# The text of the manual's examples that a comment of this name stands before; several in order.
examples() { # NAME
  mark=".\\\" $1" awk '$0 == ENVIRON["mark"] { wanted = 1 } wanted && $0 == ".fi" { wanted = inside = 0 }
    inside && $0 !~ /^[.]/ { print } wanted && $0 == ".nf" { inside = 1 }' "$manual" |
    sed -e 's/\\-/-/g' -e "s,by-id/,by-id/virtio-,g" -e 's,^apt upgrade,apt install -y --reinstall /root/o2lab/corosync_*.deb,' |
    if ((${#two[@]})); then as_two; else cat; fi
}
# What TWO SERVERS in the manual says to change.
as_two() { sed -z -e 's/  node {\n *name: node3[^}]*}\n//' -e 's/ node3;/;/g' -e 's/quorum {\n/&  two_node: 1\n/'; }
type_all() { # NAME
  local command count=0
  while IFS= read -r command <&3; do
    count=$((count + 1))
    say "node1# $command"
    if [[ $command == cibadmin* ]]; then
      wait_for "Pacemaker has all nodes online" 900 on 1 "crm_mon -1 | grep 'Online: .*${nodes[*]/#/node}'"
    fi
    on 1 "$command" </dev/null || fail "the command ended with $?"
  done 3< <(examples "$1")
  say "$count commands typed"
}

# A line, then its number once it is on disk. The pause leaves the CPU to the others.
write_on() { # NODE
  file[$1]=log.node$1.$(find "$acked" -name "log.node$1.*" | wc -l)
  on "$1" "rm -f /run/enough; i=0; until [ -e /run/enough ]; do
      echo \$((i += 1)) >>/srv/shared/${file[$1]} && sync /srv/shared/${file[$1]} && echo \$i || exit; sleep 0.2; done" \
    </dev/null >"$acked/${file[$1]}" 2>/dev/null &
  writer[$1]=$!
  wait_for "node$1 writes" 300 written_more_than "$1" 5
}
written() { wc -l <"$acked/${file[$1]}"; } # NODE
written_more_than() { # NODE NUMBER
  local now
  now=$(written "$1")
  echo "line $now"
  ((now > $2))
}
goes_on() { wait_for "node$1 goes on writing" 300 written_more_than "$1" $(($(written "$1") + 5)); } # NODE
stop_writing() { # NODE
  on "$1" 'touch /run/enough' </dev/null
  wait_for "node$1 has closed its file" 300 on "$1" "! grep -lq '[l]og\.node$1' /proc/[0-9]*/cmdline"
  unset "writer[$1]"
}
writes_on() { # NODE...
  local node
  for node; do if [ -z "${writer[$node]:-}" ]; then write_on "$node"; fi; done
}

check_written() { # NODE that reads them
  local log count lines=0 script=
  for log in "$acked"/log.*; do
    count=$(wc -l <"$log")
    lines=$((lines + count))
    script+="head -n $count /srv/shared/${log##*/} | cmp - <(seq $count) || exit 1
"
  done
  on "$1" "bash -s" <<<"$script" || fail "acknowledged writes are gone"
  say "all $lines acknowledged writes are there"
}

has_volume() { on "$1" 'grep " /srv/shared ocfs2 " /proc/mounts'; }  # NODE
replays() { cat "$state"/node?.console | grep -c 'Begin replay journal' || true; }

step_up() {
  "$servers" up "${two[@]}" "${release[@]}"
  mkdir -p "$acked"
}

step_manual() {
  examples /etc/corosync/corosync.conf | on 1 'cat >/etc/corosync/corosync.conf'
  type_all commands
  if ((${#two[@]})); then type_all two; fi
  for node in "${nodes[@]}"; do wait_for "node$node has the volume" 600 has_volume "$node"; done
  on 1 'o2member check' </dev/null || fail 'o2member check is not content'
}

# The last node is lost by this command of servers.sh while it writes, and the one before it writes on.
lose_last() { # COMMAND
  local lost before last=${nodes[-1]}
  writes_on "${nodes[-2]}" "$last"
  before=$(replays)
  "$servers" "$1" "$last"
  lost=$SECONDS
  say "node$last is lost: $1"
  wait_for "the journal of node$last is replayed" 300 eval "((\$(replays) > $before))"
  goes_on "${nodes[-2]}"
  say "that took $((SECONDS - lost)) s"
  wait_for "node$last is fenced" 300 on 1 "stonith_admin --history node$last | grep -i node$last"
  kill "${writer[$last]}" 2>/dev/null || true
  unset "writer[$last]"
  check_written 1
}

step_failover() {
  lose_last kill
  "$servers" start "${nodes[-1]}"
  wait_for "node${nodes[-1]} has the volume again" 600 has_volume "${nodes[-1]}"
}

boot_of() { on "$1" 'cat /proc/sys/kernel/random/boot_id' </dev/null; } # NODE

step_daily() {
  local boot node
  boot=$(boot_of 1)
  if [ -n "${writer[1]:-}" ]; then stop_writing 1; fi
  writes_on 2
  "$servers" enlarge
  for node in "${nodes[@]}"; do
    wait_for "node$node sees the larger disk" 60 on "$node" 'blockdev --getsize64 /dev/disk/by-id/virtio-shared | grep -x 3221225472'
    on "$node" 'cat >/etc/systemd/system/web.service' <<<$'[Service]\nWorkingDirectory=/srv/shared\nExecStart=sleep infinity'
  done
  type_all enlarge
  wait_for 'node2 has the larger volume' 60 on 2 'df -BG /srv/shared | grep " 3G "'
  type_all service
  wait_for 'the service runs on node1' 300 on 1 'systemctl is-active web'
  on 1 "cd /srv/shared && trap '' TERM && { setsid sleep 3601 & } </dev/null >/dev/null 2>&1" </dev/null
  type_all stack
  wait_for 'node1 has the volume and the service again' 600 on 1 'systemctl is-active web && grep " /srv/shared ocfs2 " /proc/mounts'
  if on 1 "grep -la '[3]601' /proc/[0-9]*/cmdline" </dev/null; then fail 'the shell in the volume has outlived the standby'; fi
  [ "$(boot_of 1)" = "$boot" ] || fail 'node1 was reset'
  goes_on 2
  check_written 1
}

step_split() {
  local boot
  ((${#two[@]})) || fail 'the step split needs --two'
  boot=$(boot_of 1)
  lose_last unplug
  [ "$(boot_of 1)" = "$boot" ] || fail 'node1 was reset'
  "$servers" kill 2
}

# Stops the writer on NODE and reboots it into the newest kernel, while the other nodes write.
reboot_under_load() { # NODE
  local other others=(1 2 3)
  unset "others[$1 - 1]"
  writes_on "${others[@]}"
  if [ -n "${writer[$1]:-}" ]; then stop_writing "$1"; fi
  "$servers" reboot "$1" || fail "node$1 does not boot again"
  for other in "${others[@]}"; do goes_on "$other"; done
}
check_is_content() { wait_for 'o2member check is content' 600 on 1 'o2member check'; }

needs_updates() { ! grep -q 'updates=no' "$state/image/made-of" || fail 'the image was built with --no-updates: make servers'; }

step_update() {
  local node
  needs_updates
  for node in 3 2 1; do
    reboot_under_load $node
    wait_for "node$node has the volume again, on Linux $(on $node 'uname -r' </dev/null)" 600 has_volume $node
    check_is_content
  done
  check_written 1
}

step_upgrade() {
  local node
  needs_updates
  writes_on 1 2 3
  for node in 1 2 3; do
    on $node 'DEBIAN_FRONTEND=noninteractive apt-get install -y /root/o2lab/next.deb' </dev/null || fail "no upgrade on node$node"
    goes_on $node
  done
  on 3 /root/o2lab/upgrade-modules </dev/null >"$state/upgrade-modules" 2>&1 || fail "no upgrade of the modules: $(tail -n 1 "$state/upgrade-modules")"
  grep 'stay until the next boot' "$state/upgrade-modules" || fail 'the upgrade does not say that the old modules stay loaded'
  for node in 1 2 3; do goes_on $node; done
  reboot_under_load 3
  wait_for 'node3 has the volume with the next release of the modules' 600 on 3 \
    'grep +next /sys/module/ocfs2/version && grep " /srv/shared ocfs2 " /proc/mounts'
  check_is_content
  check_written 1
}

step_modules() {
  local ours
  ours="ocfs2-membership/\$(dpkg-query -W -f '\${Version}' ocfs2-membership-dkms) -k \$(uname -r)"
  on 3 "dkms uninstall $ours" </dev/null
  reboot_under_load 3
  wait_for 'node3 says why it has no volume' 600 on 1 "o2member check | grep 'node3: MISSING modules'"
  if has_volume 3 </dev/null; then fail 'node3 has mounted with the wrong modules'; fi
  on 3 "dkms install $ours" </dev/null
  reboot_under_load 3
  wait_for 'node3 has the volume again' 600 has_volume 3
}

step_removal() {
  local node boots=()
  for node in "${!writer[@]}"; do stop_writing "$node"; done
  type_all removal
  for node in 1 2 3; do
    "$servers" reboot $node &
    boots[node]=$!
  done
  for node in 1 2 3; do wait "${boots[node]}" || fail "node$node does not boot again"; done
  type_all o2cb
  for node in 1 2 3; do has_volume $node </dev/null || fail "node$node has no volume"; done
  if on 2 'modinfo -F version ocfs2 | grep .' </dev/null; then fail "node2 still has the modules of ocfs2-membership-dkms"; fi
  writes_on 2 3
  check_written 1
}

step_off() {
  for node in "${!writer[@]}"; do stop_writing "$node"; done
  keep_journals
  for node in 1 2 3; do
    if [ -e "$state/node$node.pid" ]; then "$servers" off $node || fail "node$node does not shut down"; fi
  done
}

if [ $# -eq 0 ]; then read -ra wanted <<<"$usual_steps"; else wanted=("$@"); fi
for step in "${wanted[@]}"; do
  say "== $step"
  begun=$SECONDS
  "step_$step"
  printf '%s %d\n' "$step" $((SECONDS - begun)) >>"$state/steps"
done
say passed

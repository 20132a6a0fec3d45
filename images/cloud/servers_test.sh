#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests o2lab's packages on the standard Debian servers of servers.sh. The steps are:
#   up        boot the servers
#   manual    run the setup commands of o2member(8), until all nodes have mounted the volume. Unless the image was built with
#             --no-updates, the servers keep the packages of the previous release
#   upgrade   upgrade both packages on one node at a time while all nodes write; the old modules stay loaded
#   update    boot Debian's kernel update with the new modules on one node at a time, while the other nodes write
#   switch    replace the modules of node2 by ocfs2-membership-core-dkms
#   failover  cut the power of node3 while it writes; it must be fenced, have its journal replayed, and rejoin
#   plain     unmount on the last node and mount with a plain mount; then reboot that node with the manual's line in fstab
#   modules   boot node3 with the kernel's stock modules; it must refuse to mount and report the reason
#   removal   remove o2lab's packages as the manual describes, and mount with Debian's o2cb and disk heartbeat
#   daily     grow the volume, add a service, and put node1 into standby for a corosync upgrade while a process uses the volume
#   split     with two servers, cut the network; node1, which the manual gives the fencing delay, must survive
#   off       unmount and shut down, so that the caller can check the volume
# No acknowledged write may be lost. Needs root and the image of `servers.sh build`.
# usage: servers_test.sh [--keep] [--two] [--release RELEASE] [STEP...]    the default is all steps except daily and split
#   --keep     leave the servers running, so that further steps can be run later
#   --two      use two servers, of which node2 loses power; the default omits modules and removal instead,
#            and with an image of --no-updates also upgrade, update and switch
# $SERVERS/steps lists the duration of each step in seconds. $SERVERS/nodeN.console and nodeN.journal are the logs of each node.
set -euo pipefail
export LC_ALL=C

unset CDPATH
here=$(cd "$(dirname "$0")" && pwd)
manual=$here/../agent/o2member.8
servers=$here/servers.sh
state=${SERVERS:-$here/../../build/servers/state}
acked=$state/acked # one file per writer, with the writes that were acknowledged as synced
all_steps='up manual upgrade update switch failover plain modules removal daily split off'
usual_steps=${all_steps/daily split /}
keep=no release=() two=() nodes=(1 2 3)
while [[ ${1:-} == --* ]]; do
  case $1 in
    --keep) keep=yes ;;
    --release) release=("${2:?RELEASE is missing}") && shift ;;
    --two) two=(--two) nodes=(1 2) usual_steps=${all_steps/modules removal /} ;;
    *) sed -n '/^# usage/,/^#  *and with/s/^# //p' "$0" >&2; exit 2 ;;
  esac
  shift
done
for step; do
  [[ " $all_steps " == *" $step "* ]] || { echo "servers_test.sh: no such step: $step; available steps: $all_steps" >&2; exit 2; }
done
declare -A writer=() file=() # the pid of each node's writer, and the name of its file
finish() {
  local node
  for node in "${!writer[@]}"; do kill "${writer[$node]}" 2>/dev/null || true; done
  if [ $keep = no ]; then "$servers" down; fi
}
trap finish EXIT

log_progress() { printf '[%4d s] %s\n' $SECONDS "$1"; }
fail() {
  log_progress "FAILED: $1"
  save_journals
  exit 1
}
on() { "$servers" run "$@"; }
# Copies the systemd journal of each running node to the host.
save_journals() {
  local node
  for node in 1 2 3; do
    if [ -e "$state/node$node.pid" ]; then
      timeout 120 "$servers" run $node "journalctl --no-pager" </dev/null >"$state/node$node.journal" 2>/dev/null || true
    fi
  done
}

# Runs COMMAND once a second until it succeeds. After TIMEOUT seconds, fails the test with the command's last output.
wait_for() { # DESCRIPTION TIMEOUT COMMAND...
  local description=$1 end=$((SECONDS + $2)) last
  shift 2
  until last=$("$@" 2>&1 </dev/null); do
    ((SECONDS < end)) || fail "$description: not yet; last seen: $last"
    sleep 1
  done
  log_progress "$description"
}

# Prints the example blocks of the manual page that follow the roff comment NAME, adapted to these servers.
manual_examples() { # NAME
  mark=".\\\" $1" awk '$0 == ENVIRON["mark"] { wanted = 1 } wanted && $0 == ".fi" { wanted = inside = 0 }
    inside && $0 !~ /^[.]/ { print } wanted && $0 == ".nf" { inside = 1 }' "$manual" |
    sed -e 's/\\-/-/g' -e "s,by-id/,by-id/virtio-,g" -e 's,^apt upgrade,apt install -y --reinstall /root/o2lab/corosync_*.deb,' |
    if has_updates; then sed 's,/root/o2lab/[^ ]*deb /root/o2lab/[^ ]*deb,/root/o2lab/previous/*.deb,'; else cat; fi |
    if ((${#two[@]})); then adapt_to_two_nodes; else cat; fi
}
has_updates() { grep -q 'updates=yes' "$state/image/made-of"; }
# Applies the changes that the section TWO SERVERS of the manual page describes.
adapt_to_two_nodes() { sed -z -e 's/  node {\n *name: node3[^}]*}\n//' -e 's/ node3;/;/g' -e 's/quorum {\n/&  two_node: 1\n/'; }
# Runs each command of the manual's examples NAME on node1.
run_manual_commands() { # NAME
  local command count=0
  while IFS= read -r command <&3; do
    count=$((count + 1))
    log_progress "node1# $command"
    if [[ $command == cibadmin* ]]; then
      wait_for "Pacemaker has all nodes online" 900 on 1 "crm_mon -1 | grep 'Online: .*${nodes[*]/#/node}'"
    fi
    on 1 "$command" </dev/null || fail "the command ended with $?"
  done 3< <(manual_examples "$1")
  log_progress "$count commands typed"
}

# Starts a background writer that appends numbered lines to a file and prints each number after the sync. The writer pauses and
# starts no processes, because without KVM it would otherwise use half of the server's CPU.
start_writer() { # NODE
  file[$1]=log.node$1.$(find "$acked" -name "log.node$1.*" | wc -l)
  on "$1" "rm -f /run/enough; exec perl - /srv/shared/${file[$1]}" >"$acked/${file[$1]}" 2>/dev/null <<'END' &
use IO::Handle;
STDOUT->autoflush;
for (my $line = 1; !-e '/run/enough'; $line++) {
  my $log;
  # After an unmount, the path leads to the root file system, and a write there must not count as acknowledged.
  open($log, '>>', $ARGV[0]) && (stat $log)[0] != (stat '/')[0] or exit 1;
  print($log "$line\n") && $log->flush && $log->sync && close($log) or exit 1;
  print "$line\n";
  select(undef, undef, undef, 0.5);
}
END
  writer[$1]=$!
  wait_for "node$1 writes" 300 has_acked_more_than "$1" 5
}
acked_count() { wc -l <"$acked/${file[$1]}"; } # NODE
has_acked_more_than() { # NODE NUMBER
  local now
  now=$(acked_count "$1")
  echo "line $now"
  ((now > $2))
}
wait_for_more_writes() { wait_for "node$1 goes on writing" 300 has_acked_more_than "$1" $(($(acked_count "$1") + 5)); } # NODE
stop_writing() { # NODE
  on "$1" 'touch /run/enough' </dev/null
  wait_for "node$1 has closed its file" 300 on "$1" "! grep -lq '[l]og\.node$1' /proc/[0-9]*/cmdline"
  unset "writer[$1]"
}
ensure_writers() { # NODE...
  local node
  for node; do if [ -z "${writer[$node]:-}" ]; then start_writer "$node"; fi; done
}

check_acked_writes() { # NODE, which reads the files
  local node log count lines=0 script=
  # A writer ends when it loses the volume, and its file is then complete.
  for node in "${!writer[@]}"; do wait_for_more_writes "$node"; done
  for log in "$acked"/log.*; do
    count=$(wc -l <"$log")
    lines=$((lines + count))
    script+="head -n $count /srv/shared/${log##*/} | cmp - <(seq $count) || { echo ${log##*/} must have $count lines; exit 1; }
"
  done
  on "$1" "bash -s" <<<"$script" || fail "acknowledged writes are gone"
  log_progress "all $lines acknowledged writes are there"
}

has_volume() { on "$1" 'grep " /srv/shared ocfs2 " /proc/mounts'; }  # NODE
journal_replay_count() { cat "$state"/node?.console | grep -c 'Begin replay journal' || true; }

step_up() {
  "$servers" up "${two[@]}" "${release[@]}"
  mkdir -p "$acked"
}

step_manual() {
  manual_examples /etc/corosync/corosync.conf | on 1 'cat >/etc/corosync/corosync.conf'
  run_manual_commands commands
  if ((${#two[@]})); then run_manual_commands two; fi
  for node in "${nodes[@]}"; do wait_for "node$node has the volume" 600 has_volume "$node"; done
  on 1 'o2member check' </dev/null || fail 'o2member check is not content'
}

# Makes the last node fail with the servers.sh command COMMAND while it writes. The previous node must continue to write.
fail_last_node() { # COMMAND
  local lost before last=${nodes[-1]}
  ensure_writers "${nodes[-2]}" "$last"
  before=$(journal_replay_count)
  "$servers" "$1" "$last"
  lost=$SECONDS
  log_progress "node$last is lost: $1"
  wait_for "the journal of node$last is replayed" 300 eval "((\$(journal_replay_count) > $before))"
  wait_for_more_writes "${nodes[-2]}"
  log_progress "that took $((SECONDS - lost)) s"
  wait_for "node$last is fenced" 300 on 1 "stonith_admin --history node$last | grep -i node$last"
  kill "${writer[$last]}" 2>/dev/null || true
  unset "writer[$last]"
  check_acked_writes 1
}

step_failover() {
  fail_last_node kill
  "$servers" start "${nodes[-1]}"
  wait_for "node${nodes[-1]} has the volume again" 600 has_volume "${nodes[-1]}"
}

step_plain() {
  local last=${nodes[-1]} before
  before=$(journal_replay_count)
  if [ -n "${writer[$last]:-}" ]; then stop_writing "$last"; fi
  on "$last" 'umount /srv/shared && mount /dev/disk/by-id/virtio-shared /srv/shared' </dev/null || fail 'the plain mount has failed'
  has_volume "$last" </dev/null || fail "node$last has no volume after the plain mount"
  manual_examples fstab | on "$last" 'cat >>/etc/fstab && systemctl daemon-reload'
  reboot_under_load "$last"
  wait_for "node$last has mounted the line in fstab" 600 on "$last" 'journalctl -b -u srv-shared.mount | grep Mounted'
  (($(journal_replay_count) == before)) || fail "node$last has not unmounted cleanly"
  on "$last" "sed -i '\$d' /etc/fstab && systemctl daemon-reload" </dev/null
  check_acked_writes "$last"
}

boot_id_of() { on "$1" 'cat /proc/sys/kernel/random/boot_id' </dev/null; } # NODE

step_daily() {
  local boot node
  boot=$(boot_id_of 1)
  if [ -n "${writer[1]:-}" ]; then stop_writing 1; fi
  ensure_writers 2
  "$servers" enlarge
  for node in "${nodes[@]}"; do
    wait_for "node$node sees the larger disk" 60 on "$node" 'blockdev --getsize64 /dev/disk/by-id/virtio-shared | grep -x 3221225472'
    on "$node" 'cat >/etc/systemd/system/web.service' <<<$'[Service]\nWorkingDirectory=/srv/shared\nExecStart=sleep infinity'
  done
  run_manual_commands enlarge
  wait_for 'node2 has the larger volume' 60 on 2 'df -BG /srv/shared | grep " 3G "'
  run_manual_commands service
  wait_for 'the service runs on node1' 300 on 1 'systemctl is-active web'
  on 1 "cd /srv/shared && trap '' TERM && { setsid sleep 3601 & } </dev/null >/dev/null 2>&1" </dev/null
  run_manual_commands stack
  wait_for 'node1 has the volume and the service again' 600 on 1 'systemctl is-active web && grep " /srv/shared ocfs2 " /proc/mounts'
  if on 1 "grep -la '[3]601' /proc/[0-9]*/cmdline" </dev/null; then fail 'the shell in the volume has outlived the standby'; fi
  [ "$(boot_id_of 1)" = "$boot" ] || fail 'node1 was reset'
  wait_for_more_writes 2
  check_acked_writes 1
}

step_split() {
  local boot
  ((${#two[@]})) || fail 'the step split needs --two'
  boot=$(boot_id_of 1)
  fail_last_node unplug
  [ "$(boot_id_of 1)" = "$boot" ] || fail 'node1 was reset'
  "$servers" kill 2
}

# Stops the writer on NODE and reboots it into the newest kernel, while the other nodes write.
reboot_under_load() { # NODE
  local other others=("${nodes[@]}")
  unset "others[$1 - 1]"
  ensure_writers "${others[@]}"
  if [ -n "${writer[$1]:-}" ]; then stop_writing "$1"; fi
  "$servers" reboot "$1" || fail "node$1 does not boot again"
  for other in "${others[@]}"; do wait_for_more_writes "$other"; done
}
wait_for_clean_check() { wait_for 'o2member check is content' 600 on 1 'o2member check'; }

require_image_with_updates() { has_updates || fail 'the image was built with --no-updates: make servers'; }

install_packages() { # NODE FILES
  on "$1" "cd /root/o2lab && ./install $2" </dev/null >"$state/install.node$1" 2>&1 ||
    fail "node$1 cannot install $2: $(tail -n 1 "$state/install.node$1")"
  grep 'stay in use until the next boot' "$state/install.node$1" || fail "the installation on node$1 does not say that the old modules stay loaded"
}

wait_for_volume_with_set() { # NODE SET
  wait_for "node$1 has the volume with the set $2, on Linux $(on "$1" 'uname -r' </dev/null)" 600 on "$1" \
    "grep -e -$2-.*-linux- /sys/module/ocfs2/version && grep ' /srv/shared ocfs2 ' /proc/mounts"
  on "$1" /usr/lib/ocfs2-membership/status </dev/null || fail "the modules of node$1 are not current"
  wait_for_clean_check
}

step_upgrade() {
  local node
  require_image_with_updates
  ensure_writers "${nodes[@]}"
  for node in "${nodes[@]}"; do
    # shellcheck disable=SC2016 # expanded on the server
    on "$node" 'grep "^$(dpkg-deb -f /root/o2lab/previous/modules.deb Version)-full-" /sys/module/ocfs2/version' </dev/null ||
      fail "node$node does not run the modules of the previous release"
    install_packages "$node" './o2member_*.deb ./ocfs2-membership-dkms_*.deb'
    wait_for_more_writes "$node"
  done
  wait_for 'o2member check warns of the old modules' 300 on 1 "o2member check | grep 'node2: WARNING updates'"
  check_acked_writes 1
}

step_update() {
  local node
  require_image_with_updates
  for ((node = ${#nodes[@]}; node > 0; node--)); do
    reboot_under_load $node
    wait_for_volume_with_set $node full
  done
  check_acked_writes 1
}

step_switch() {
  require_image_with_updates
  ensure_writers "${nodes[@]}"
  install_packages 2 './ocfs2-membership-core-dkms_*.deb'
  reboot_under_load 2
  wait_for_volume_with_set 2 core
  check_acked_writes 1
}

step_modules() {
  local dkms_module
  dkms_module="ocfs2-membership/\$(sed -n s/^release=//p /usr/lib/ocfs2-membership/config) -k \$(uname -r)"
  on 3 "dkms uninstall $dkms_module" </dev/null
  reboot_under_load 3
  wait_for 'node3 says why it has no volume' 600 on 1 "o2member check | grep 'node3: MISSING modules'"
  if has_volume 3 </dev/null; then fail 'node3 has mounted with the wrong modules'; fi
  on 3 "dkms install $dkms_module" </dev/null
  reboot_under_load 3
  wait_for 'node3 has the volume again' 600 has_volume 3
}

step_removal() {
  local node boots=()
  for node in "${!writer[@]}"; do stop_writing "$node"; done
  run_manual_commands removal
  for node in 1 2 3; do
    "$servers" reboot $node &
    boots[node]=$!
  done
  for node in 1 2 3; do wait "${boots[node]}" || fail "node$node does not boot again"; done
  run_manual_commands o2cb
  for node in 1 2 3; do has_volume $node </dev/null || fail "node$node has no volume"; done
  if on 2 'modinfo -F version ocfs2 | grep .' </dev/null; then fail "node2 still has the modules of the DKMS package"; fi
  on 2 '! dpkg --verify ocfs2-tools | grep mount.ocfs2' </dev/null || fail 'node2 lacks the original mount.ocfs2'
  ensure_writers 2 3
  check_acked_writes 1
}

step_off() {
  for node in "${!writer[@]}"; do stop_writing "$node"; done
  save_journals
  for node in 1 2 3; do
    if [ -e "$state/node$node.pid" ]; then "$servers" off $node || fail "node$node does not shut down"; fi
  done
}

if [ $# -eq 0 ]; then read -ra selected_steps <<<"$usual_steps"; else selected_steps=("$@"); fi
for step in "${selected_steps[@]}"; do
  if [[ $# == 0 && ${two[*]} && $step =~ ^(upgrade|update|switch)$ ]] && ! has_updates; then continue; fi
  log_progress "== $step"
  start_time=$SECONDS
  "step_$step"
  printf '%s %d\n' "$step" $((SECONDS - start_time)) >>"$state/steps"
done
log_progress passed

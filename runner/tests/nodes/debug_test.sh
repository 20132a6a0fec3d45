#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests `o2lab gdb`, `console`, `status` and `run --keep` on nodes. Takes a few minutes.
# Usage: O2LAB=build/o2lab runner/tests/nodes/debug_test.sh [KERNEL]
# shellcheck disable=SC2016 # gdb and the nodes expand these
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
# A command that runs into its time limit prints nothing, so name the command that ends the test.
set -E
trap '((BASH_SUBSHELL)) || not_ok "the test ends early" "in ${FUNCNAME[*]:-main}: $BASH_COMMAND"' ERR
limit=300
kernel=${1:-${O2LAB_TEST_KERNEL:-stock}}
[[ ${kernel%%@*} != patched ]] || kernel=stock${kernel#patched}
# The topology three-node declares a node dead after 8 s, and fences an isolated one after 16 s.
hold_seconds=25

# The lab gets a root of its own, so that the test can take the symbols away from its kernel.
builds=${O2LAB_ROOT:-$repository}/build
kernel_dir=$builds/kernel/$kernel
if [[ $kernel == */* || ! -e $kernel_dir ]]; then kernel_dir=$("$O2LAB" build "$kernel") kernel=given; fi
export O2LAB_ROOT=$tmp/root O2LAB_KEEP_BUILDS=yes O2LAB_KEEP_CACHE=yes
mkdir -p "$O2LAB_ROOT/build/kernel/$kernel"
ln -s "$repository"/{cases,images,kernel-config,lab} "$O2LAB_ROOT/"
ln -s "$builds/image" "$O2LAB_ROOT/build/"
ln -s "$(realpath "$kernel_dir")"/* "$O2LAB_ROOT/build/kernel/$kernel/"

# start_gdb NODE: starts gdb in the background, with its commands on descriptor 7 and its output in $tmp/gdb.
start_gdb() {
  rm -f "$tmp/commands" "$tmp/gdb"
  mkfifo "$tmp/commands"
  env --default-signal=INT "${env_of_lab[@]}" "$O2LAB" gdb "$1" -- -nx >"$tmp/gdb" 2>&1 <"$tmp/commands" &
  gdb=$!
  exec 7>"$tmp/commands"
  ask 'set width 0'
}
tell() { printf '%s\n' "$@" >&7; }
# ask COMMAND…: returns when gdb has executed the commands.
ask() {
  local mark=mark-$RANDOM$RANDOM
  tell "$@" "echo $mark\\n"
  until_true 120 gdb_printed "$mark" || not_ok "gdb executes: $*" "$(tail -n 5 "$tmp/gdb")"
}
gdb_printed() { grep -qsE -- "$1" "$tmp/gdb"; }
end_gdb() {
  exec 7>&-
  wait "$gdb" 2>/dev/null || true
  sed 's/^/# /' "$tmp/gdb" | cut -c1-200 | head -n 70 || true
  echo
}

states_are() { [[ $(lab status --json | jq -r '[.[0].nodes[].state] | join(" ")') == "$1" ]]; }
status_has() { lab status >"$tmp/status" && grep -qE -- "$1" "$tmp/status"; }
console_has() { lab console "$1" >"$tmp/console" && grep -qE -- "$2" "$tmp/console"; }
uptime_of() { lab exec "$1" -n -- 'cut -d. -f1 /proc/uptime'; }
has_run_until() { (($(uptime_of "$1") >= $2)); }
cluster_noticed_loss() {
  local node
  for node in node1 node2 node3; do
    if console_has "$node" 'has been idle|No longer connected|evicted|replay journal|[Ff]encing'; then return 0; fi
  done
  return 1
}
cluster_noticed_nothing() { ! cluster_noticed_loss; }
volume_works() {
  local name=file-$RANDOM$RANDOM
  lab exec all -n --timeout 60 -- "mkdir /mnt/$name-\$(hostname)" &&
    [[ $(lab exec node3 -n --timeout 60 -- "ls -d /mnt/$name-* | wc -l") == 3 ]]
}
# check_lab_runs NAME: volume_works passes through ocfs2_mknod, so it also finds a breakpoint that was left behind.
check_lab_runs() {
  check "$1: all nodes run" until_true 30 states_are 'on on on'
  check "$1: the volume is usable" volume_works
  check "$1: no node has missed another" cluster_noticed_nothing
}
# refuses NAME CODE PATTERN COMMAND…: the command must fail with one line.
refuses() {
  local code=0
  "${@:4}" >"$tmp/out" 2>&1 </dev/null || code=$?
  if [[ $code == "$2" && $(wc -l <"$tmp/out") == 1 ]] && grep -qE -- "$3" "$tmp/out"; then ok "$1"; else not_ok "$1" "exit $code" "$(<"$tmp/out")"; fi
}
# stop_in_mkdir NAME: makes node1 hit a breakpoint. Sets mkdir to the pid of the command that waits for it.
stop_in_mkdir() {
  ask 'break ocfs2_mknod'
  tell continue
  lab exec node1 -n -- mkdir "/mnt/$1" 2>"$tmp/mkdir" 7>&- &
  mkdir=$!
  ask
}

test_status() {
  check 'status: shows the kernel' status_has "^  kernel ${kernel/#stock/patched}"
  check 'status: shows the mounts' status_has '^ +mounted: /dev/sda on /mnt \(ocfs2, read-write\)'
  check 'status: no fault' status_has '^  no active faults'
  lab fault delay node2 --by 1ms >/dev/null
  check 'status: shows a fault' status_has '^  fault 1: delay node2, by .*heal 1'
  check 'status --json: has mounts and faults' test "$(lab status --json | jq -r '.[0] | "\(.nodes[1].mounts[0].directory) \(.faults | length)"')" = '/mnt 1'
  lab heal >/dev/null
}

test_breakpoint() {
  local before fault began
  lab fault delay node2 --by 1ms --for 1h >/dev/null
  start_gdb node1
  stop_in_mkdir held
  ask 'backtrace 4' 'print dentry->d_name.name' list
  check 'gdb: stops in the function' gdb_printed 'Breakpoint 1(\.[0-9])?, ocfs2_mknod \(.* at namei.c:[0-9]+'
  check 'gdb: shows the caller' gdb_printed '^#1 .* ocfs2_mkdir \(.* at namei.c:[0-9]+'
  check 'gdb: shows source lines' gdb_printed '^[0-9]+\s+struct ocfs2_super \*osb;'
  check 'gdb: shows variables' gdb_printed '\$1 = .* "held"'
  check 'gdb: prints no warning of the lab' test -z "$(grep 'o2lab: warning' "$tmp/gdb")"
  check 'status: all nodes are stopped' states_are 'stopped stopped stopped'
  refuses 'gdb: a second one is refused' 2 'already attached to node1' lab gdb node2
  refuses 'fault: one that needs a running guest is refused' 2 'gdb has stopped the lab' lab fault panic node2
  refuses 'exec: waits for gdb' 124 'gdb has stopped the lab' lab exec node2 --timeout 1 -- true
  before=$(tail -n 1 "$run"/by-hand/disk-node2.log) fault=$(lab faults) began=$SECONDS
  sleep "$hold_seconds"
  check "gdb: the lab's clock stands still" test "$(lab faults)" = "$fault"
  check 'gdb: the other nodes stand still' test "$(tail -n 1 "$run"/by-hand/disk-node2.log)" = "$before"
  ask 'next 10'
  tell continue
  check "gdb: the command completes after a stop of $((SECONDS - began)) s" wait "$mkdir"
  check 'gdb: the nodes run past all timeouts' until_true 120 has_run_until node2 $(($(uptime_of node2) + 18))
  check 'gdb: the disk log and the timeline still share one clock' \
    test $((($(tail -n 1 "$run"/by-hand/disk-node2.log | cut -d' ' -f1) - $(event_time_of_heal)) / 1000000000)) -lt 5
  kill -INT "$gdb"
  ask delete
  check 'Ctrl-C: stops the lab' states_are 'stopped stopped stopped'
  tell quit
  end_gdb
  check_lab_runs quit
}
event_time_of_heal() {
  lab heal >/dev/null
  tail -n 1 "$run/events.jsonl" | grep -oE '"ns":[0-9]+' | cut -d: -f2
}

# A condition is tested by gdb, so the node stops and continues many times in quick succession.
test_conditional_breakpoint() {
  start_gdb node1
  ask 'break ocfs2_permission if mask == 12345'
  tell continue
  check 'a conditional breakpoint lets the node work' lab exec node1 -n -- 'i=0; while [ $((i += 1)) -le 150 ]; do [ -e /mnt/held/. ]; done'
  kill -KILL "$gdb"
  end_gdb
  check_lab_runs 'kill -9 while the node runs'
}

test_kill_at_breakpoint() {
  start_gdb node1
  lab fault disk-hang node1 --data >/dev/null
  lab fault disk-hang node2 --heartbeat >/dev/null
  ask 'set breakpoint always-inserted on' 'break o2hb_do_disk_heartbeat' continue continue
  check 'gdb: stops in another module, while faults hold disk requests' gdb_printed 'Breakpoint 1(\.[0-9])?, o2hb_do_disk_heartbeat '
  check 'heal: works while the lab is stopped' grep -q '^ended: disk-hang node1' <(lab heal)
  kill -KILL "$gdb"
  end_gdb
  check_lab_runs 'kill -9 at a breakpoint'
}

test_refusals() {
  local directory=$O2LAB_ROOT/build/kernel/$kernel
  refuses 'gdb: no such node' 2 'has nodes 1 to 3' lab gdb node4
  refuses 'gdb: not installed' 3 'gdb: not found: install' env "${env_of_lab[@]}" PATH=/nonexistent "$O2LAB" gdb node1
  mkdir "$tmp/symbols"
  find "$directory/" -maxdepth 1 \( -name modules -o -name vmlinux.debug \) -exec mv -t "$tmp/symbols" {} +
  refuses 'gdb: a kernel without symbols' 2 "the kernel ${kernel/#stock/patched} has no symbols" lab gdb node1
  mv "$tmp/symbols"/* "$directory/"
}

test_dead_node() {
  local follower
  lab console node3 --follow >"$tmp/followed" &
  follower=$!
  lab exec node3 -n -- 'echo last words >/dev/kmsg'
  check 'console --follow: prints new lines' until_true 20 grep -q 'last words$' "$tmp/followed"
  start_gdb node3
  lab fault kill node3 >/dev/null
  check 'a node that is killed under gdb: the others run' until_true 30 states_are 'on on off'
  end_gdb
  check 'console: works for a dead node' console_has node3 'last words$'
  check 'status: names the console of a dead node' status_has 'console node3$'
  refuses 'gdb: a dead node' 2 'node3 is off.*fault power-on node3' lab gdb node3
  lab fault power-on node3 >/dev/null
  check 'console --follow: continues after a reboot' until_true 20 grep -qzE 'last words.*o2lab: ready node=' "$tmp/followed"
  lab gdb node3 -- -nx -batch -ex 'break o2hb_do_disk_heartbeat' -ex continue >"$tmp/gdb" 2>&1
  check 'gdb: attaches after a reboot' gdb_printed 'Breakpoint 1(\.[0-9])?, o2hb_do_disk_heartbeat '
  start_gdb node1
  check 'down: ends a lab that gdb has stopped' grep -q ' ended$' <(lab down)
  end_gdb
  check 'console --follow: ends with the lab' wait "$follower"
  check_no_leftovers 'down'
}

# The control experiment, on the nodes of a failed case: gdb talks to QEMU directly, so only node1 stops.
test_kept_nodes_and_unguarded_stop() {
  local runner
  printf '%s\n' '# Nodes: 3' "node1 'echo \"<4>WARNING: CPU: 0 PID: 1 at fs/ocfs2/test.c:1 planted+0x1/0x2\" >/dev/kmsg'" 'sleep 60' >"$tmp/warn.sh"
  env --default-signal=INT "${env_of_lab[@]}" "$O2LAB" run "$tmp/warn.sh" --kernel "$kernel" --keep --bundles 0 --results "$tmp/results" \
    >"$tmp/kept" 2>&1 &
  runner=$!
  until_true 300 grep -q 'Ctrl-C ends the run' "$tmp/kept" || not_ok '--keep: the case fails' "$(<"$tmp/kept")"
  check '--keep: the nodes stay up after a kernel report' console_has node1 'WARNING: .* planted'
  start_gdb node1
  stop_in_mkdir kept
  check '--keep: gdb stops all nodes' states_are 'stopped stopped stopped'
  end_gdb
  check_lab_runs '--keep'
  env "${env_of_lab[@]}" gdb -q -nx -batch -ex "target remote $(echo "$rt"/*/node1.gdbstub)" -ex "shell sleep $hold_seconds" >/dev/null 2>&1
  check 'without the stop of the lab, the others declare the node dead' console_has node2 'evicted node 1|replay journal \(node 1'
  start_gdb node2
  kill -INT "$runner"
  check '--keep: Ctrl-C ends a run that gdb has stopped' until_true 60 test ! -e "/proc/$runner/exe"
  end_gdb
  check_no_leftovers '--keep'
}

lab up three-node --kernel "$kernel" --results "$tmp/results" | sed 's/^/# /'
run=$(realpath "$tmp/results/latest")
test_status
test_breakpoint
test_conditional_breakpoint
test_kill_at_breakpoint
test_refusals
test_dead_node
test_kept_nodes_and_unguarded_stop
trap - ERR
summary

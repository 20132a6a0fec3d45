#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests `o2lab triage`: log formats, fences, kernel versions, the patterns of the known bugs, and bad input.
# runner/testdata/triage/ID.log is what a node has logged during the reproducer of the bug ID.
# Usage: runner/tests/scripts/triage_test.sh        after `make runner`
set -euo pipefail

# shellcheck source=runner/tests/lib/triage.sh
source "$(dirname "$0")/../lib/triage.sh"
samples=$repository/runner/testdata/triage consoles=$repository/runner/testdata/console
crash=$samples/copy-within-file-fails.log
cd "$tmp"

# refused LOG REGEX
refused() {
  local code=0
  lab triage "$1" >out 2>&1 || code=$?
  if ((code == 2 && $(wc -l <out) == 1)) && grep -qE "^o2lab: $1.*$2" out; then ok "refused: $1"; else not_ok "refused: $1" "exit $code" "$(<out)"; fi
}

lab triage --json "$samples"/*.log >samples.json
for sample in "$samples"/*.log; do
  id=$(basename "$sample" .log)
  found=$(jq -r --arg id "$id" --arg log "$sample" '.bugs[] | select(.nodes | index($log)) | select(.id == $id or .doubt == "").id' samples.json)
  check "the log of $id matches that bug, and no other for certain" test "$found" = "$id"
done
expect 'other crashes match no bug for certain' '.bugs[] | select(.doubt == "").id' '' "$consoles"/*/*.log
mkdir dated
for sample in "$samples"/*.log; do sed -E 's/^\[[ 0-9.]+\] /2026-03-02T10:11:12Z /' "$sample" >"dated/${sample##*/}"; done
expect 'after a date without a host, the same bugs match' '.bugs[].id' "$(jq -r '[.bugs[].id] | join("; ")' samples.json)" dated/*
mapfile -t logging < <(grep -lE '^(console|log) =|^verdict = .*(BUG in|WARNING in|dereference|\<locking)' "$repository"/cases/bugs/*/bug.toml |
  grep -vE '/(interrupted-replay-|gfs2-crash-revives-|purged-resource-)') # their log lines show only a death or a refused migration
check 'each bug with a symptom in the kernel log has [[logged]]' test -z "$(grep -LxF '[[logged]]' "${logging[@]}")"

use_only_bugs copy-within-file-fails fiemap-locks-inode-twice freed-twice-at-umount deleted-file-keeps-space \
  master-dies-before-assert rmdir-of-unread-directory sctp-leave-takes-long

# same NAME NODE: standard input is the crash in another format.
same() {
  expect "format: $1" '(.nodes[] | .name, .kernels[].release, .reports[].text), .bugs[].id' \
    "$2; 6.12.122+deb12-amd64; kernel BUG in __ocfs2_cluster_unlock; copy-within-file-fails" -
}
prefixed() { sed -E "s#^\[[ 0-9.]+\] #$1#" "$crash"; }
while IFS='|' read -r name node prefix _; do same "$name" "$node" < <(prefixed "$prefix"); done <<'EOF'
dmesg|stdin|&|
dmesg -t|stdin||
dmesg -T|stdin|[Wed Dec 30 10:00:01 2026] |
dmesg -T in German|stdin|[Mi Mär  4 10:00:01 2026] |
dmesg -H|stdin|[  +0.000012] |
dmesg -x|stdin|kern  :warn  : &|
dmesg -r|stdin|<4>&|
dmesg with ISO times|stdin|2026-12-30T10:00:01,000123+01:00 |
dmesg in colour|stdin|\x1b[32m&\x1b[0m|
/dev/kmsg|stdin|4,1789,1531218013,-;|
syslog|db1|Dec  3 10:00:01 db1 kernel: &|
syslog with ISO times|db1|2026-12-30T10:00:01.000123+01:00 db1 kernel: &|
RFC 5424|db1|<4>1 2026-12-30T10:00:01Z db1 kernel - - - &|
netconsole through syslog|10.0.0.1|Dec  3 10:00:01 10.0.0.1 &|
grep in syslog|db1|messages:17:Dec  3 10:00:01 db1 kernel: |
journalctl|db1|Dec 03 10:00:01 db1 kernel: |
journalctl -o short-full|db1|Wed 2026-12-30 10:00:01 CET db1 kernel: |
journalctl -o short-monotonic|db1|&db1 kernel: |
journalctl --no-hostname|stdin|Dec 03 10:00:01 kernel: |
a list archive that has replaced no-break spaces|stdin|> [? 501.707566]? |
pdsh|web1|web1: &|
pdsh with dmesg -T|web1|web1: [Tue Mar  3 10:00:01 2026] |
grep in dmesg|a.log|a.log:17:&|
a date without a host|stdin|2026-03-02T10:11:12Z |
a date before the uptime|stdin|2026/03/02 10:11:12 &|
netconsole without times|10.0.0.1|Dec  3 10:00:01 10.0.0.1 |
a console server|gw|Dec  3 10:00:01 gw conserver[7]: &|
another name of the kernel|db1|Dec  3 10:00:01 db1 vmunix: |
journalctl -o short-unix|db1|1772445600.000123 db1 kernel: |
an unknown prefix|stdin|I0302 17 serial.go:88] |
EOF
# Without times, the host is known only from the first message of OCFS2 on.
same 'pdsh with dmesg -t' web1 < <(prefixed 'web1: ' | sed 1d)
same 'a container log' stdin < <(jq -Rc '{log: (. + "\n"), time: "2026-03-02T10:11:12Z"}' "$crash")
same 'a JSON array' stdin < <(jq -Rn '{stdout_lines: [inputs]}' "$crash")
same 'CSV' db1 < <(jq -Rr '["2026-03-02 10:11:12", "db1", .] | @csv' "$crash")
same 'HTML' stdin < <(jq -Rr '"> " + . | @html + "<br>"' "$crash")
expect 'a report that is not understood is named' '.nodes[].unread[].line' 2 - <<<$'DEBUG: a\none two OCFS2: ERROR (device sda): b'
same 'journalctl -o json' db1 < <(prefixed '' | jq -Rc '{MESSAGE: ., _HOSTNAME: "db1", SYSLOG_IDENTIFIER: "kernel"}')
same 'wrapped and quoted' db1 < <(prefixed 'Dec  3 10:00:01 db1 kernel: &' | fold -sw 72 | sed 's/^/> > /')
same 'quoted-printable' stdin < <(printf 'Content-Transfer-Encoding: quoted-printable\n\n' && sed -E 's/=/=3D/g; s/ /=20/g; s/_un/=\n&/' "$crash")
same 'no-break spaces' stdin < <(sed 's/ /\xc2\xa0/g' "$crash")
same 'double spacing' stdin < <(sed G "$crash")
same 'CR' stdin < <(tr '\n' '\r' <"$crash")
same 'long UTF-16 with CRLF' stdin < <(seq -f '😀%g' 20000 | cat - "$crash" | sed 's/$/\r/' | iconv -f UTF-8 -t UTF-16)
same 'NULs from a crash' stdin < <(echo start && head -c 100000 /dev/zero && cat "$crash")
same 'frames with addresses' stdin < <(sed -E 's/(\]  |0010:)/&[<ffffffffa02f1b2c>] /' "$crash")
for program in gzip xz zstd; do same "$program" stdin < <("$program" <"$crash"); done

paste -d '\n' <(prefixed 'Dec  3 10:00:01 a kernel: ') <(prefixed 'Dec  3 10:00:01 b kernel: ') <(prefixed 'Dec  3 10:00:01 c app[7]: ') >mixed
expect 'hosts are separate, and programs are not the kernel' '.bugs[].nodes[]' 'a; b' mixed
expect 'a repeated report is counted' '.nodes[].reports[] | .line, .count' "$(grep -n 'cut here' "$crash" | cut -d: -f1); 200" \
  <(awk '{ text = text $0 "\n" } END { while (i++ < 200) printf "%s", text }' "$crash")
expect 'the fix is a path' '.bugs[].fixes[]' "$(realpath "$repository"/kernel-config/fixes/0008-*)" "$crash"
expect 'an unreliable frame does not match' '.bugs[].id' '' <(sed 's/ ocfs2_reflink_inodes_lock+/ ?&/' "$crash")
expect 'a longer name does not match' '.bugs[].id' '' <(sed 's/ocfs2_reflink_inodes_lock/&_x/' "$crash")
expect 'two reports do not combine' '.bugs[].id' '' <(grep -v cluster_unlock "$crash" && grep -v inodes_lock "$crash")
expect 'a damaged headline' '.nodes[].reports | length' 1 - <<<'INFO: task blocked for more than 120 seconds'
expect 'older headlines' '.nodes[].reports[].text' 'lockdep: held lock freed; page fault in f' \
  - <<<$'[ BUG: held lock freed! ]\nBUG: unable to handle kernel paging request at 8\nIP: [<ff>] f+0x1/0x2'
expect 'a decoded stack' '.nodes[].reports[].text' 'kernel BUG in outer' - <<<$'kernel BUG at a.c:1!\nRIP: 0010:inner a.c:1 [inline]\nRIP: 0010:outer+0x1/0x2 a.c:9'

stack() { echo 'Call Trace:' && printf ' %s+0x1/0x2\n' "$@"; }
expect 'a waiting task' '.bugs[].id' fiemap-locks-inode-twice <(stack schedule __ocfs2_cluster_lock.isra.0 ocfs2_fault ocfs2_fiemap)
expect 'a running task does not wait' '.bugs[].id' '' <(stack __ocfs2_cluster_lock ocfs2_fault ocfs2_fiemap)
expect 'two tasks do not combine' '.bugs[].id' '' <(stack schedule __ocfs2_cluster_lock ocfs2_fault && stack schedule ocfs2_fiemap)
evicted='o2cb: o2dlm has evicted node 2 from domain A'
expect 'an ambiguous match' '.bugs[].doubt' 'other causes log the same' <(echo "$evicted" && stack schedule dlm_wait_for_lock_mastery)
expect 'two boots do not combine' '.bugs[].id' '' <(printf '%s\n' "$evicted" '[0.000000] Linux version 6.1.0' && stack schedule dlm_wait_for_lock_mastery)
freed() { echo 'has bit count 8 but claims 9 are freed' && seq "$1" && echo "(a,1,0):$2:1 ERROR: status = -30"; }
expect 'close lines combine' '.bugs[].id' freed-twice-at-umount <(freed 19 ocfs2_shutdown_local_alloc)
expect 'distant lines do not combine' '.bugs[].id' '' <(freed 20 ocfs2_shutdown_local_alloc)
expect 'a double free outside umount is another bug' '.bugs[].id' '' <(freed 1 ocfs2_sync_local_to_main)
expect 'a zeroed inode is no deleted file' '.bugs[].id' '' - <<<'Corrupt state (nlink = 0 or mode = 0) detected!'
expect 'a newer kernel weakens a specific match, and drops an ambiguous one' '.bugs[].doubt' '7.10.1 should have the fix of Linux 7.3' \
  <(printf '%s\n' 'Linux version 7.10.1' 'dlm: Connection 1 shutdown timed out, will force close' | cat - "$samples/rmdir-of-unread-directory.log")

fences='.nodes[].fences[].text'
expect 'one fence by quorum' "$fences | .[:32]" 'this node fenced itself (quorum)' "$consoles/fence_quorum.log"
while IFS='|' read -r line wanted; do expect "fence: ${wanted:-none}" "$fences" "$wanted" <(printf 'Dec  3 10:00:01 a %b\n' "$line"); done <<'EOF'
kernel: (w,1,0):o2quo_make_decision:1 not fencing this node, heartbeating: 3|
kernel: (w,1,0):o2hb_write_timeout:1 ERROR: Heartbeat write timeout to device sda|this node fenced itself (disk timeout): Heartbeat write timeout to device sda
kernel: *** ocfs2 is very sorry to be fencing this system by restarting ***|this node fenced itself; the reason is not in the log
kernel: o2net: (num 2) has been idle for 30 secs\na kernel: o2cb: o2dlm has evicted node 2 from A\na kernel: ocfs2: Begin replay journal (node 2, slot 1)|node 2 was evicted: its connection timed out and its heartbeat stopped; its own console has the cause
kernel: ocfs2: Begin replay journal (node 1084, slot 1) on device (8,0)|node 1084 died or was fenced: this node replays its journal
kernel: gfs2: fsid=c:v.0: jid=1: Replaying journal...|the node with journal 1 of c:v died or was fenced: this node replays that journal
pacemaker-schedulerd[7]: warning: Cluster node b will be fenced: it is lost|Pacemaker decided to fence b: it is lost
pacemaker-fenced[7]: notice: Client stonith-api.12 wants to fence (reboot) 2 using any device|stonith-api asked Pacemaker to fence 2
pacemaker-fenced[7]: notice: Operation 'off' targeting b by c for stonith_admin.19@a: OK|fence (off) of b by c, requested by stonith_admin on a: OK
crmd[7]: notice: Peer b was not terminated (reboot) by a for a: Timer expired|b was not fenced (reboot) by a
dlm_controld[7]: 99 fence request 2 pid 8 nodedown time 1|dlm_controld requested a fence of node 2
fenced[7]: fencing node b\nDec  3 10:00:02 a fenced[7]: fence b success|fenced started to fence b; fence of b: success
sbd[7]: Received command reset from b on disk /dev/sdb|this node was fenced (reset) by b through sbd
EOF

while IFS='|' read -r line wanted; do expect "kernel: $line" '.boot[].command | sub(".* up --kernel "; "")' "$wanted" - <<<"$line"; done <<'EOF'
Linux version 6.1.0-18-amd64 (a@b) (gcc, for Debian 12.2.0-14) #1 SMP Debian 6.1.76-1 (2024-02-01)|6.1.76-1
Linux db1 6.1.0-18-rt-amd64 #1 SMP PREEMPT_RT Debian 6.1.76-1 (2024-02-01) x86_64 GNU/Linux|6.1.0-18-rt-amd64
Command line: BOOT_IMAGE=/boot/vmlinuz-6.1.0-18-amd64 ro|6.1.0-18-amd64
6.1.0-18-amd64|6.1.0-18-amd64
CPU: 1 PID: 2 Comm: a Tainted: P      O   6.8.12-4-pve #1|/boot/vmlinuz-6.8.12-4-pve
CPU: 1 PID: 2 Comm: a Not tainted 6.1.0-18-arm64 #1 Debian 6.1.76-1|
Linux version 6.1;reboot|
EOF

lab triage - <<<'hello' >out
check 'a log without findings says so' test "$(grep -cE '^No (kernel version|kernel report|fence|known bug)' out)" = 4
lab triage - <<<$'BUG: a\e]0;title\a\xff' >out
check 'control characters and invalid bytes do not reach the terminal' grep -qx 'report  *BUG: a ]0;title �' out

: >empty
head -c 100000 "$O2LAB" >program
seq 100000 | gzip >whole.gz
head -c 100000 whole.gz >cut.gz
tail -c 5000 whole.gz >noise
tar czf logs.tgz mixed
echo LPKSHHRH >system.journal
printf 'Content-Transfer-Encoding: base64\n\nQlVHOgo=\n' >mail
refused missing 'No such file'
refused root 'is a directory'
refused empty 'is empty'
refused program 'is a binary file'
refused noise 'is a binary file'
refused cut.gz 'cannot be read to its end'
refused logs.tgz 'is an archive'
refused system.journal 'journalctl --file'
refused mail 'base64'
check 'the other logs are still read' grep -q '^known bug copy-within' <(lab triage program "$crash" 2>&1)
expect 'the reports of a node are bounded' '.nodes[] | (.reports | length), .omitted.reports' '100; 900' <(seq -f 'BUG: number %g' 1000)
expect 'the hosts are bounded' '.nodes | length' 256 <(seq -f 'host%g kernel: BUG: a' 300)

while IFS=';' read -r line wanted; do
  printf '[[logged]]\n%s\n' "$line" | cat "$repository/cases/bugs/append-lost/bug.toml" - >root/cases/bugs/sctp-leave-takes-long/bug.toml
  check "bug.toml: $line" grep -qE "bug.toml:[0-9]+: .*$wanted" <(lab triage "$crash" 2>&1)
done <<'EOF'
lines = ["a.*b"];looks like a regular expression
report = ["a|"];each alternative needs a word
ambiguous = true;has no pattern
unless = ["a"];has no pattern
no_end = "detection";no_end names no logged phase
stack = ["a"];unknown key
EOF

summary

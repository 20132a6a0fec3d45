#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the verdicts of C and syz reproducers on nodes, with Debian's unpatched kernel. Takes a few minutes.
# Usage: O2LAB=build/o2lab runner/tests/nodes/reproducer_test.sh
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
export O2LAB_ROOT=$repository
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
limit=1200
programs=$repository/runner/testdata/reproducers

cc -static -o "$tmp/syz-execprog" "$programs/fake-execprog.c"
cp "$tmp/syz-execprog" "$tmp/syz-executor"
cat >"$tmp/erofs.syz" <<'TEXT'
#{"repeat":true,"procs":3,"sandbox":""}
mkdir mnt && mount -t erofs -o ro /dev/vdb mnt
TEXT
sed 's,^// Images: damaged,// Ready: booted,; s,"../../..,"'"$repository"',' "$programs/endless.c" >"$tmp/undeclared.c"

code=0
lab run --kernel "${KERNEL:-debian}" --results "$tmp/results" --bundles 0 "$tmp/erofs.syz" "$tmp/undeclared.c" \
  "$programs"/{no-device,idle,volume,wrong-result,refused,endless,silent-crash,prints-and-hangs,injects-faults,gives-up}.c \
  "$repository/cases/bugs/bad-truncate-log-crashes/repro.c" >"$tmp/out" 2>&1 || code=$?
sed 's/^/# /' "$tmp/out"
run=$tmp/results/latest

# verdict_is NAME VERDICT [TEXT]: TEXT must be in a message or a warning of the case.
verdict_is() {
  jq -e --arg verdict "$2" --arg text "${3-}" '.verdict == $verdict and ([.messages, .warnings] | tostring | contains($text))' \
    "$(case_dir "$run" "Reproducer.$1")/verdict.json" >/dev/null
}
nothing='mounted nothing and touched no cluster file system'
check 'the run fails, and has finished' test "$code" = 1 -a -z "$(grep 'the run did not finish' "$tmp/out")"
check 'a crash fails the case' verdict_is Repro fail 'kernel BUG in ocfs2_truncate_log_append'
check 'the summary has the title of syzbot' grep -q "syzbot's title: kernel BUG in ocfs2_truncate_log_append" "$tmp/out"
check 'a crash that the console does not show fails the case' verdict_is SilentCrash fail 'tainted the kernel'
check 'a failed mount is skipped, in spite of a tmpfs' verdict_is NoDevice skip "$nothing"
check "a skip shows the program's last line" verdict_is NoDevice skip 'its last line: mount: '
check "the lab's own access to the volume does not count" verdict_is Idle skip "$nothing"
check 'a program that uses the volume passes' verdict_is Volume pass
check 'an exit status fails the case' verdict_is WrongResult fail 'exit 3; its last line: '
check 'an image that the kernel refuses passes with a warning' verdict_is Refused pass 'refused every mount'
check "the exit status of syzkaller's programs is then only a warning" verdict_is Refused pass 'ended with exit 1'
check 'a program that gives up is skipped' verdict_is GivesUp skip 'gave up'
check 'a program that needs fault injection is skipped' verdict_is InjectsFaults skip 'uses fault injection'
check 'the output of a hung program is complete and in order' \
  test "$(head -c 20 "$(case_dir "$run" Reproducer.PrintsAndHangs)/program.log")" = $'first 0\nsecond\nthird'
check 'a program that reaches the time limit passes' verdict_is Endless pass 'was stopped after'
check 'an error about its own image is only a warning' verdict_is Endless pass 'OCFS2: ERROR (device loop0)'
check 'that error fails a program that declares no damaged images' verdict_is Undeclared fail 'OCFS2: ERROR (device loop0)'
check 'its image is unmounted' test "$(grep -c 'Unmounting device (7,0)' "$(case_dir "$run" Reproducer.Endless)/node1.dmesg")" = 2
check 'a syz program that mounts another file system passes' verdict_is Erofs pass
check 'syz-execprog gets the options of the program' \
  grep -q -- '-repeat=0 -threaded=false -procs=3 -sandbox=none' "$(case_dir "$run" Reproducer.Erofs)/program.log"
check_no_leftovers 'reproducers'

summary

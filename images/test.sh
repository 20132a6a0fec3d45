#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the image's own programs on the host, with AddressSanitizer and UndefinedBehaviorSanitizer. Boots no node; `make lab-test`
# does that. Prints each failure and "N passed, N failed". Exits with 1 if a test failed.
set -euo pipefail

unset CDPATH
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=images/expect.sh
. "$here/expect.sh"

compiler=(cc -std=gnu23 -D_GNU_SOURCE -g -O1 '-fsanitize=address,undefined' -fno-sanitize-recover=all -Wall -Wextra -Wshadow -Wconversion -Werror)
if command -v ccache >/dev/null; then compiler=(ccache "${compiler[@]}"); fi

# Compiles the sources of DIRECTORY, and runs each *_test.c as one test. Sets objects[] to the objects that have no main().
unit_tests() { # DIRECTORY
  local source object test arguments
  objects=()
  mkdir "$work/$1"
  for source in "$here/$1"/*.c; do
    object=$work/$1/${source##*/}.o
    "${compiler[@]}" -c -o "$object" "$source"
    [[ $source == *_test.c || $source == */main.c ]] || objects+=("$object")
  done
  for object in "$work/$1"/*_test.c.o; do
    test=${object%.c.o} arguments=()
    "${compiler[@]}" -o "$test" "$object" "${objects[@]}"
    if [[ $test == */hostkey_test ]]; then arguments=("${keys[@]}"); fi
    expect 0 '' "$test" "${arguments[@]}"
  done
}

keys=()
converter=/usr/lib/dropbear/dropbearconvert
if [ -x $converter ] && command -v ssh-keygen >/dev/null; then
  ssh-keygen -q -t ed25519 -N '' -C host -f "$work/plain"
  ssh-keygen -q -t ed25519 -N secret -C host -f "$work/locked"
  ssh-keygen -q -t ecdsa -N '' -C host -f "$work/ecdsa"
  $converter openssh dropbear "$work/plain" "$work/converted" 2>/dev/null
  keys=("$work/plain" "$work/converted" "$work/locked" "$work/ecdsa")
fi
unit_tests init
unit_tests workload

"${compiler[@]}" -o "$work/o2work" "$work/workload/main.c.o" "${objects[@]}"
o2work=$work/o2work
expect 0 'usage: o2work' "$o2work" --help
expect 2 'usage: o2work' "$o2work"
expect 2 'no such command' "$o2work" frob
expect 2 'needs a path' "$o2work" check
expect 2 'unknown option --speed' "$o2work" stall "$work/f" --speed 1
expect 2 'from 1 to 255' "$o2work" append "$work/f" --node 0
expect 3 'No such file' "$o2work" check "$work/none"
expect 0 '^now [0-9]+$' "$o2work" now

# append and check: two nodes append to one file, and check detects a torn, a truncated and a missing record.
expect 0 'ack 3 [0-9]+' "$o2work" append "$work/log" --node 1 --records 3
expect 0 'ack 2 [0-9]+' "$o2work" append "$work/log" --node 2 --records 2 --interval-ms 1
expect 0 'ack 4 [0-9]+' "$o2work" append "$work/log" --node 1 --records 1 --first 4
expect 0 'records=6 torn=0 zero=0 repeated=0' "$o2work" check "$work/log"
expect 0 'node=1 last=4 missing=0' "$o2work" check "$work/log"
cp "$work/log" "$work/torn"
printf 'x' | dd of="$work/torn" bs=1 seek=200 conv=notrunc status=none
expect 1 'records=5 torn=1' "$o2work" check "$work/torn"
expect 1 'first bad record at byte 128' "$o2work" check "$work/torn"
head -c 700 "$work/log" >"$work/cut"
expect 1 'torn=1' "$o2work" check "$work/cut"
tail -c +129 "$work/log" >"$work/lost"
expect 1 'node=1 last=4 missing=1' "$o2work" check "$work/lost"

# sectors: two nodes write adjacent sectors, and --check detects a wrong round and a zeroed sector.
truncate -s 1M "$work/disk"
sectors=("$o2work" sectors "$work/disk" --buffered --first 8 --stride 2 --count 16 --rounds 3)
expect 0 'checked=48 lost=0' "${sectors[@]}" --index 0
expect 0 'checked=48 lost=0' "${sectors[@]}" --index 1
expect 0 'checked=16 lost=0' "${sectors[@]}" --index 0 --check
expect 1 'first sector=8 wanted round=2 found node=0 round=3 k=0' "${sectors[@]}" --index 0 --check --rounds 2
dd if=/dev/zero of="$work/disk" bs=512 seek=12 count=1 conv=notrunc status=none
expect 1 'lost=1.*first sector=12 wanted round=3 found no whole stamp' "${sectors[@]}" --index 0 --check
expect 2 'must be less than' "${sectors[@]}" --index 2
expect 0 'lost=0' "$o2work" sectors "$work/disk" --buffered --block 4096 --count 4

# lock: a held lock is reported as busy with --try and with --timeout-ms. The holder releases it at EOF on its input.
expect 0 'unlocked [0-9]+' "$o2work" lock "$work/lock"
coproc holder { "$o2work" lock "$work/lock" --hold; }
# bash closes the descriptors of a coprocess when it exits, so keep copies.
exec {from_holder}<&"${holder[0]}" {to_holder}>&"${holder[1]}"
holder_in=${holder[1]}
until read -r -t 10 word _ <&"$from_holder" && [ "$word" = locked ]; do :; done
expect 1 'busy [0-9]+' "$o2work" lock "$work/lock" --try
expect 1 'busy [0-9]+' "$o2work" lock "$work/lock" --timeout-ms 100
# With --retry, the lock is requested again, and is granted once the holder has released it.
exec {from_waiter}< <(exec "$o2work" lock "$work/lock" --timeout-ms 100 --retry {to_holder}>&- {holder_in}>&-)
read_waiter() { read -r -t 10 word _ <&"$from_waiter" && echo "$word"; }
for _ in 1 2; do expect 0 waiting read_waiter; done
exec {to_holder}>&- {holder_in}>&-
expect 0 locked read_waiter
expect 0 'unlocked [0-9]+' "$o2work" lock "$work/lock" --timeout-ms 10000
expect 0 'writes=[1-9][0-9]* longest_ms=[0-9]+ at=[0-9]+' "$o2work" stall "$work/f" --seconds 1 --interval-ms 10

# history: history-state reports the files that history created, and -1 for a torn block. Skipped if the file system does not
# support O_DIRECT.
if dd if=/dev/zero of="$work/direct" bs=4096 count=1 oflag=direct status=none 2>/dev/null; then
  expect 0 '^ready [0-9]+' "$o2work" history "$work/history" --node 1 --threads 2
  expect 0 'state region-1-2-7 [0-9]+' "$o2work" history-state "$work/history"
  expect 0 'state counter [0-9]+' "$o2work" history-state "$work/history"
  expect 0 'state mode-1-2 [0-9]+' "$o2work" history-state "$work/history"
  printf 'x' | dd of="$work/history/region-1-1" bs=1 seek=100 conv=notrunc status=none
  expect 0 'state region-1-1-0 -1' "$o2work" history-state "$work/history"
fi
expect 3 'No such file' "$o2work" history-state "$work/none"
expect 2 'from 1 to 16' "$o2work" history "$work/history" --threads 17

# sums: prints the checksums of a directory tree. An unreadable file is reported and does not stop the walk.
mkdir -p "$work/tree/sub"
printf '123456789' >"$work/tree/sub/check value"
ln -s nowhere "$work/tree/link"
: >"$work/tree/empty"
truncate -s 17M "$work/tree/large"
expect 0 "e3069283 9 $work/tree/sub/check value" "$o2work" sums "$work/tree"
expect 0 "00000000 0 $work/tree/empty" "$o2work" sums "$work/tree"
expect 0 '^2$' sh -c "'$o2work' sums '$work/tree' | wc -l"
[ ! -e /sys/bus/cpu/drivers_probe ] || expect 0 'cannot read /sys/bus/cpu/drivers_probe: ' "$o2work" sums /sys/bus/cpu
# sums --facts: prints the metadata in tab-separated columns, and escapes tabs in file names.
mkfifo "$work/tree/a$(printf '\t')pipe"
chmod 600 "$work/tree/empty"
expect 0 "$work/tree/empty.checksum=00000000.type=file.inode=[0-9]+.mode=0600.owner=[0-9]+:[0-9]+.link count=1.size=0" "$o2work" sums --facts "$work/tree"
expect 0 "$work/tree/link.type=symlink.*link target=nowhere" "$o2work" sums --facts "$work/tree"
expect 0 "$work/tree/a.x09pipe.type=fifo" "$o2work" sums --facts "$work/tree"
large() { "$o2work" sums --facts "$work/tree" | grep -o 'large.checksum=[^ ]*' | cut -f2; }
before=$(large)
printf x | dd of="$work/tree/large" bs=1 seek=$(((17 << 20) - 1)) conv=notrunc status=none
expect 1 "" test "$before" = "$(large)"
expect 3 'No such file' "$o2work" sums "$work/none"

# race: each name is created once and removed once. listing: a missing name is detected.
mkdir "$work/race" "$work/list"
expect 0 11111111 "$o2work" race "$work/race" --node 1 --count 8
expect 0 00000000 "$o2work" race "$work/race" --node 2 --count 8
expect 0 11111111 "$o2work" race "$work/race" --look --count 8
expect 0 11111111 "$o2work" race "$work/race" --node 2 --count 8 --remove
expect 0 '--------' "$o2work" race "$work/race" --look --count 8
expect 0 'changes=0' "$o2work" listing "$work/list" --stay 5 --make 3 --node 2
expect 0 'listings=1 wrong=0' "$o2work" listing "$work/list" --stay 5
expect 1 'has name 5 0 times' "$o2work" listing "$work/list" --stay 6

# turns: no case uses it, so this is the only test of its options, its protocol and the operations of a seed.
turns_with_input() { printf '%s\n' "$@" | "$o2work" turns "$work/turns" --node 1 --nodes 3 --seed 1 --unit 16384 --most 262144; }
expect 0 '^ready.looked 0.did 0 node 1 creates the-longest.*differs: node 1 was refused: Input/output error.*is listed 1 times.looked 3$' \
  turns_with_input all 'do 1' 'look 1 5 0 0'
expect 2 'turns needs --node' "$o2work" turns "$work/turns"

printf 'aaa\0\0\377' >"$work/runs"
expect 0 '^3\*61.2\*00.1\*ff$' "$o2work" runs "$work/runs"

# call: prints the errno and exits with 0, even if the system call fails.
expect 0 "^ok$" "$o2work" call mkdir "$work/dir"
expect 0 "^EEXIST$" "$o2work" call mkdir "$work/dir"
expect 0 "^ok$" "$o2work" call ln "$work/dir" "$work/dir/a link"
expect 0 "^ENOTEMPTY$" "$o2work" call rmdir "$work/dir"
expect 0 "^EISDIR$" "$o2work" call write "$work/dir" text
expect 0 "^ok$" "$o2work" call rm "$work/dir/a link"
expect 0 "^ENOENT$" "$o2work" call rm "$work/dir/a link"
# On a kernel without fault injection, --fail-nth reports an error and does not make the call.
if [ ! -e /proc/thread-self/fail-nth ]; then
  expect 3 "fail-nth" "$o2work" call --fail-nth 1 mkdir "$work/never"
  expect 1 "" test -e "$work/never"
fi
expect 2 "call: ln" "$o2work" call ln "$work/dir"
expect 2 "call: frob" "$o2work" call frob "$work/dir"
expect 2 "must be given together" "$o2work" walk --volume /dev/shared0
expect 2 "from 1 to 16" "$o2work" walk --walkers 17

# fence_o2lab: prints valid metadata, and fails on a machine without the power control port.
fence=$here/overlay-stack/usr/sbin/fence_o2lab
expect 0 '<resource-agent name="fence_o2lab"' "$fence" metadata
schema=/usr/share/cluster/relaxng/metadata.rng
if [ -f $schema ] && command -v xmllint >/dev/null; then
  "$fence" metadata >"$work/fence.xml"
  expect 0 'validates' xmllint --noout --relaxng $schema "$work/fence.xml"
fi
if ! grep -qs org.o2lab.power /sys/class/virtio-ports/*/name; then
  expect 1 'has no port org.o2lab.power' "$fence" off node1
  expect 1 'has no port org.o2lab.power' "$fence" monitor
fi
expect 1 'off: no node name given' "$fence" off
expect 1 'no such action: frob' "$fence" frob node1

# The command line of the script that builds the benchmark's comparison image.
expect 0 'usage: build.sh' "$here/cloud/build.sh" --help
expect 2 'unknown argument frob' "$here/cloud/build.sh" frob

printf '%d passed, %d failed\n' "$passed" "$failed"
[ "$failed" -eq 0 ]

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the subject, the paths and the commands in the mail of a nightly run. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/nightly_lib.sh
source "$(dirname "$0")/../lib/nightly_lib.sh"
echo 'main | cases | KERNEL | |' >"$tmp/table"
field() { sed -n "s/^  $1  *//p" "$tmp/out"; }

commit first
nightly 'the subject names the tree, the commit, the host and the counts' 0 \
  ": nothing new \\[linux#next $(git -C "$linux" rev-parse --short=12 HEAD) on $(uname -n): 3 passed, 0 failed\\]$" --git "$linux#next"
commit 'damage the volume' A.One=damage
nightly 'a failure is counted' 1 'breaks A.One; 1 new failure \[.*: 2 passed, 1 failed\]$' --git "$linux#next"
check 'the finding is printed once' test "$(grep -c XATTR_VALUE_LEN_INVALID "$tmp/out")" = 1
check 'the mail has the path of the log' test -f "$(field log)"
command=$(field reproduce)
nightly 'a continuing failure comes before "nothing new"' 0 'Z: 1 still failing; nothing new \[' --git "$linux#next"
git -C "$linux" reset -q --hard HEAD^
commit 'drop the bad commit'
nightly 'the branch moves on' 0 'Z: nothing new \[' --git "$linux#next"
# shellcheck disable=SC2016 # expanded by the inner shell
check 'the old command still gets the bad source' env -C "$tmp" bash -c "${command%% "$O2LAB" run *}"' sh -c '\''grep -qx damage "$KERNEL_SRC/A.One"'\'

echo 'main | cases | KERNEL | | --selection fuzz' >"$tmp/table"
nightly "Debian's kernel has its version in the subject" 0 '\[patched 6.12.1-1 on ' --dir "$tmp/fuzz"
echo damage >"$fake/Fuzz.New"
nightly 'a bug that the fuzzer finds in an unchanged kernel is newly found' 1 'Z: 1 newly found bug \[' --dir "$tmp/fuzz"
check "the command names the version of Debian's package" grep -q '^KERNEL_SRC=6.12@6.12.1-1 ' <(field reproduce)
summary

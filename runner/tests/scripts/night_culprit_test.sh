#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks which commit a nightly run blames after rebases and merges, with real git and stored results. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/nightly_lib.sh
source "$(dirname "$0")/../lib/nightly_lib.sh"
echo 'main | cases | KERNEL | |' >"$tmp/table"

branch() { git -C "$linux" checkout -q -B "$@"; }
merge() { git -C "$linux" merge -q --no-ff --no-commit -X ours "$1" >/dev/null 2>&1 && commit "merge $1"; }
series() {
  commit feature A.Two=timeout
  for subject in a b c d e; do commit "$subject"; done
  commit 'fix mainline and the feature' A.One= A.Two=
}

commit root
commit 'a bug in mainline' A.One=check
branch mainline
branch next
series
export KERNEL_GIT=$linux#next
nightly 'the good night' 0 'nothing new'

branch topic mainline
find "$linux" -maxdepth 1 -type f -exec touch -d yesterday {} +
KERNEL_GIT='' KERNEL_SRC=$linux nightly '--base contains the tree' 1 'A.One: new' --base next --dir "$tmp/behind"
commit harmless
KERNEL_GIT='' KERNEL_SRC=$linux nightly '--base has gained a fix since the fork' 0 'A.One: also on the baseline' --base next --dir "$tmp/own"
KERNEL_GIT=$linux#topic nightly 'the same with --git' 0 'A.One: also on the baseline' --base next --dir "$tmp/fetched"
git clone -q --depth 1 --no-single-branch "file://$linux" "$tmp/shallow"
KERNEL_GIT='' KERNEL_SRC=$tmp/shallow nightly 'a shallow clone' 0 'has no merge base' --base origin/mainline --dir "$tmp/own"

branch next topic
series
commit 'undo the fix' A.One=check
commit 'repeat the mistake' A.Two=timeout
commit last
nightly 'a rebased branch whose base has the finding' 1 '^commit .*"undo the fix".* breaks A.One'
check 'a rebased commit with a later fixup is not blamed' grep -q '^commit .*"repeat the mistake".* breaks A.Two' "$tmp/out"

branch inner mainline~
commit guilty A.Three=check
commit harmless
branch outer mainline
merge inner
branch upstream mainline
merge outer
merge next
branch next
nightly 'nested merges, and a fast-forward to a merge' 1 '^commit .*"guilty".* breaks A.Three'

# With this variable, git behaves as if another user owned the tree.
export GIT_TEST_ASSUME_DIFFERENT_OWNER=1 GIT_CONFIG_NOSYSTEM=1 KERNEL_GIT='' KERNEL_SRC=$linux
nightly "the report has git's error" 1 '^main: commits cannot be bisected: .*safe.directory' --dir "$tmp/foreign"
nightly "--base shows git's error" 3 '^o2lab: .*: git: .*safe.directory' --base HEAD~ --dir "$tmp/foreign"
summary

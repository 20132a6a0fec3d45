#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests that neither a known bug nor a failing base hides a regression from a nightly run. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/nightly_lib.sh
source "$(dirname "$0")/../lib/nightly_lib.sh"
echo 'main | cases | KERNEL | |' >"$tmp/table"
export KERNEL_SRC=$linux FAIL_ON=continuing KEEP_NIGHTS=all

# night SUBJECT CODE REGEX [FILE=TEXT…]: tests one more commit.
night() {
  commit "$1" "${@:4}"
  nightly "$1" "$2" "$3"
}
quiet=': nothing new \['

night 'all cases pass' 0 "$quiet"
night 'a bug returns' 1 'a bug returns.* breaks A.One; 1 new failure \[' A.One=known
night 'the returned bug stays red' 1 'A.One: still failing: .*caused by .*a bug returns'

rm -r "$nights"
night 'one case has a known bug' 0 "$quiet" A.One= A.Three=known
night 'the known bug stays as it is' 0 "$quiet"
check 'a steady known bug costs no rerun' test "$(wc -l <"$fake/ran")" = 3
night 'the symptom spreads' 1 'spreads.* breaks A.One; 1 new failure \[' A.One=known
rm -r "$nights/history"
night 'the spread stays red when the history has no pass' 1 '1 still failing; nothing new \['
printf '%s\n' '[[expected]]' 'case = "A.One"' 'reason = "r"' 'link = "l"' 'expires = 2099-01-01' >"$tmp/accepted.toml"
echo "main | cases | KERNEL | | --expected $tmp/accepted.toml" >"$tmp/table"
night 'accepting one failure keeps the known bugs' 0 "$quiet"
night 'the excused finding changes' 1 'changes.* breaks A.Three; 1 new failure \[' A.Three=changed
night 'the changed finding stays red' 1 '1 still failing; nothing new \['
night 'the changed finding is still red' 1 '1 still failing; nothing new \['
night 'the change is reverted' 0 "$quiet" A.Three=known
echo known >"$fake/A.Two"
night 'the last good kernel has the finding too' 0 "$quiet"
check 'that was shown by reruns' grep -q 'good:A.Two' "$fake/ran"
night 'the finding stays excused' 0 "$quiet"
check 'the reruns are not repeated' test "$(wc -l <"$fake/ran")" = 3
echo changed >"$fake/A.Two"
nightly 'an unchanged kernel has nothing new' 0 "$quiet"
rm "$fake/A.Two"
night 'a green night says what it has not checked' 0 '^main: not checked: 8 steps and 20.0 % of the random operations' A.{One,Two}=omits
check 'so does its comparison with the history' grep -rq --include=morning.html 'Not checked:</b> 8 steps' "$nights"
commit 'omit nothing' A.One= A.Two=

rm -r "$nights"
night 'no case is retried' 0 "$quiet" A.Three=
night 'a known race becomes frequent' 1 'becomes frequent.* breaks A.One; 1 new failure' A.One=raced
night 'the frequent race stays red' 1 'A.One: still failing: an attempt was retried: .*caused by .*becomes frequent'
night 'the race is rare again' 0 "$quiet" A.One= A.Three=pass

export KERNEL_BASE=HEAD^ FAIL_ON=new
commit 'a rare race' A.Two=rare-raced
night 'a change makes the race of its base certain' 1 '^main: A.Two: new: an attempt was retried' A.Two=raced
commit 'a rare failure' A.Two= A.One=rare-timeout A.Three=
night 'a change makes the failure of its base certain' 1 '^main: A.One: new: .* reruns have this finding' A.One=timeout
night 'a change fails like its base' 0 '^main: A.One: also on the baseline'
nightly 'a tree is not its own base' 1 '^main: every failure counts as new, .*--baseline already contains' --base HEAD
git -C "$linux" branch merged "$(git -C "$linux" commit-tree -p HEAD -m later 'HEAD^^{tree}')"
nightly 'a branch that has merged the tree is no base' 1 '^main: every failure counts as new, .*--baseline already contains' --base merged
KERNEL_BASE='' KERNEL_SRC='' KERNEL=debian nightly 'a binary kernel does not replace --git silently' 1 \
  ': the branch of --git was not tested' --git "$linux#next" --dir "$tmp/replaced"
check 'the warning names the option' grep -q '^main: warning: --git linux#next does not apply' "$tmp/out"

unset KERNEL_BASE KERNEL_SRC
export SUITES=$tmp/suites
mkdir -p "$SUITES/pjdfstest"
install -D /dev/null "$tree/cases/bugs/failing-bug/bug.toml"
printf '%s\n' 'suites | suites | stock | | pjdfstest' 'bugs | bugs | stock | |' >"$tmp/table"
echo '{"bad": {"shown": 1, "other_failures": 1}}' >"$fake/reproduction"
echo timeout | tee "$fake/A.Suite" >"$fake/A.Bug"
nightly 'the failed test of a suite counts once' 1 ': 2 new failures \[' --dir "$tmp/kinds"
echo damage >"$fake/A.Bug"
nightly 'the other failures of a reproducer are told apart' 1 '^bugs: failing-bug: new: audit fsck_clean' --dir "$tmp/kinds"
summary

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests `o2lab nightly` through its launchers, with fake builds and runs. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/nightly_lib.sh
source "$(dirname "$0")/../lib/nightly_lib.sh"

cache=$tmp/cache/o2lab
# As an editor on Windows saves it.
printf '\xef\xbb\xbfmain | cases | KERNEL | |\r\n# comment\r\nold | cases | stock | KERNEL_SRC=6.1 |\r\nnew | cases | stock | KERNEL_SRC=7.3 |\r\nbugs | bugs | stock | |' >"$tmp/table"
ran_on() { grep -v + "$fake/ran" | cut -d: -f1 | paste -sd' '; }

nightly 'a budget without a unit' 2 '--budget 6: not a duration' --budget 6
nightly 'an unknown configuration' 2 'there are main old new bugs$' --only olt
nightly 'a pattern without a match' 2 'B: matches no case' B
echo 'main | cases | stock' >"$tmp/short-row"
nightly 'a row that lacks columns' 2 'short-row:1: a row needs five columns' --table "$tmp/short-row"
ARGS='--selection empty' nightly 'a main configuration without cases' 2 'main: the options select no case'
nightly 'continue without a request' 0 'no nightly run is pending' continue
check 'bad input starts no night' test "$(count_nights)" = 0

touch "$fake/no-kvm"
nightly 'a host problem ends the run at once' 3 'main: o2lab stopped with exit code 3'
check 'a host problem has a report' grep -q 'exit code 3' "$nights/latest/index.html"
rm "$fake/no-kvm"
echo cut >"$fake/A.Two"
nightly 'the run continues after a host problem' 1 '^main +[0-2] +0 +0 +0 +[1-3] ' continue --only main,bugs
check 'an incomplete main configuration is a problem' grep -q '^main: [1-3] of 3 items have no verdict' "$tmp/out"
rm "$fake/A.Two"
cp "$fake/ran" "$tmp/first"
nightly 'resume runs the rest, and a sample' 0 '^main +3 +0 +0 +0 +0 ' resume --only main,old --sample 2
check 'resume runs no case twice' test "$(sort "$tmp/first" "$fake/ran" | grep -c ^main)" = 3
check 'resume keeps the results in one run' test "$(find "$nights/latest/main/" -name progress.jsonl | wc -l)" = 1
check 'a sample has the given size' test "$(grep -c ^old "$fake/ran")" = 2
check 'all this was one night' test "$(count_nights)" = 1
untested=$(printf 'old:A.%s\n' One Two Three | grep -vxFf "$fake/ran")

echo markup | tee "$fake/A.One" >"$fake/some-bug"
nightly 'a new failure' 1 '^main: A.One: new: ' --sample 2 --only main,old,new,bugs
check 'the command that reproduces it has the name of the kernel from the manual' grep -q ' run A.One .*--kernel patched ' "$tmp/out"
check 'the longest untested configuration follows the main one' test "$(ran_on)" = 'main main main new new old old'
check 'the longest untested case comes first' grep -qx "$untested" "$fake/ran"
check 'a bug that no longer reproduces is new' grep -q '^bugs: some-bug: new: fail' "$tmp/out"
check 'a bug leaves no bundle' grep -q -- '--bundles 0' "$fake/repro-command"
check 'the matrix has the date of a cell' grep -q '<th>A.Two</th><td class="pass tonight".*>pass 20[-0-9]*<' "$nights/latest/index.html"
check 'a message stays text in HTML' test "$(grep -c '<b>' "$nights/latest/index.html")" = 0
check 'a message stays text in Markdown' grep -qF -- "- \`main: A.One: new: <b>wrong</b> | 'data'" "$nights/latest/summary.md"

# The cache has old and recent builds, and an old one that a configuration uses.
mkdir -p "$cache"/kernel/{stock-old,stock-recent,stock-linked,src/debian-6.1.1-1_deb12,src/debian-6.1.2-1_deb12} "$cache/image/default-old"
echo '{"release": "6.1.0-9", "source": {"kind": "debian", "version": "6.1.2-1~deb12"}}' >"$cache/kernel/stock-linked/build.json"
touch "$cache/kernel/stock-recent/build.json"
touch -d '9 days ago' "$cache"/kernel/stock-{old,linked}/{build.json,} "$cache"/image/default-old/{image.json,} \
  "$cache"/kernel/src/debian-6.1.{1,2}-1_deb12/{Makefile,}
ln -s "$cache/kernel/stock-linked" "$nights/roots/old/build/kernel/linked"
# These stay too: a build whose access time may lag, a user's link, an image that a build has locked, and a user's copy of a night.
mkdir -p "$cache"/{kernel/lab-read,kernel/work,image/root-locked} "$tmp/elsewhere" "$nights/20200101T000000Z-bug-XYZ"
touch -d '9 days ago' "$cache"/kernel/lab-read/{build.json,} "$cache"/image/root-locked/{root.tar,} "$nights/20200101T000000Z-bug-XYZ/shards"
touch -a -d '60 hours ago' "$cache/kernel/lab-read/build.json"
ln -s "$tmp/elsewhere" "$cache/kernel/work/moved"
touch -h -d '9 days ago' "$cache/kernel/work/moved"
exec 5>"$cache/image/.lock"
flock 5
nightly 'a failure is new only once' 0 ': [234] still failing; nothing new \[' --only main,bugs --keep 2
exec 5>&-
check 'what is in use or is not ours stays' \
  test -d "$cache/kernel/lab-read" -a -L "$cache/kernel/work/moved" -a -d "$cache/image/root-locked" -a -d "$nights/20200101T000000Z-bug-XYZ"
rm -rf "$nights/20200101T000000Z-bug-XYZ"
nightly 'a night without a request only prunes' 0 'removed 2 entries' continue --keep 2
check 'the program decides what the cases need' grep -q '^main: run --build-only A.*--kernel stock .*--selection all' "$fake/built"
check 'old nights are removed' test "$(count_nights)" = 2
check 'only unused builds are removed' test "$(cd "$cache" && echo kernel/stock-* kernel/src/* image/*)" = \
  'kernel/stock-linked kernel/stock-recent kernel/src/debian-6.1.2-1_deb12 image/*'
rm "$fake"/{A.One,some-bug}

nightly 'a failure is fixed' 0 'nothing new' --only main A.One
echo markup >"$fake/A.One"
nightly 'a failure that returns is new' 1 '^main: A.One: new: ' --only main A.One
rm "$fake/A.One"
mkfifo "$fake/meeting"
nightly 'bugs run in parallel' 0 '^bugs +2 +0 ' --only bugs --jobs 2 --budget 2m
rm "$fake/meeting"
nightly 'a notification that fails is not green' 1 'notify: the command has failed: exit 7' report --notify 'exit 7'
# shellcheck disable=SC2016 # for the shell of --notify
nightly 'an error is sent too' 2 '^sent 2: nightly run: B: matches no case' B --notify 'echo "sent $O2LAB_EXIT_CODE: $O2LAB_HEADLINE"'

echo skip >"$fake/all-main"
nightly 'a main configuration that skips every case' 1 '^main: no item has a verdict' --only main,new A.Two
echo error | tee "$fake/all-main" >"$fake/all-new"
nightly 'cases that cannot run' 4 '^main: A.Two: no verdict' --only main,new A.Two
nightly 'cases that still cannot run' 4 '^new: A.Two: no verdict' --only main,new A.Two
rm "$fake"/all-*

touch "$fake/broken-6.1" "$fake/broken-6.12@latest"
nightly 'a failed build is reported' 1 '^old: cannot build patched: patch 0007 does not apply' --only main,old,new A.Two
check 'the others run after a failed build' test "$(ran_on)" = 'main new'
check "the recorded version replaces Debian's newest" grep -q "^main: Debian's newest kernel is replaced.*patch 0007" "$tmp/out"
rm "$fake"/broken-*

echo hang >"$fake/once-A.Two"
start_hanging_night --only main --budget 1h A.Two
nightly 'only one run at a time' 3 'another o2lab nightly holds this lock'
kill_night
nightly 'a run does not continue after its deadline' 1 '^shard 0 did not finish' continue
check 'nothing runs after the deadline' test ! -s "$fake/ran"

rows=(--dir "$tmp/rows" --only 'main,old,new' A.Two)
echo hang >"$fake/once-A.Two"
start_hanging_night "${rows[@]}"
check 'the next row builds while the main one runs' until_true 60 test -e "$tmp/rows/latest/old/built"
kill -TERM "$pid"
wait "$pid" || true
check 'the next row waits for a lab, and no further one builds' test ! -s "$fake/ran" -a ! -e "$tmp/rows/latest/new/build.log"
nightly 'all rows continue after an interruption' 0 '^new +1 +0 ' "${rows[@]}"
check 'the rows keep their order' test "$(ran_on)" = 'main old new'

printf '%s\n' 'one | bugs | stock | |' 'two | bugs | stock | |' >"$tmp/bugs-table"
mkfifo "$fake/rows-meet"
nightly 'a row gets the labs that the previous one leaves' 0 '^one +1 +0 ' --dir "$tmp/shared" --table "$tmp/bugs-table" some-bug --jobs 2 --budget 2m
nightly 'all rows together keep to --jobs' 4 '^two +0 +0 ' --dir "$tmp/serial" --table "$tmp/bugs-table" some-bug --jobs 1 --budget 5s
rm "$fake/rows-meet"

commit first
nightly "a user's tree is not overwritten" 2 'linux: --git would overwrite this directory' --dir "$tmp" --git "$tmp/linux#next"
nightly 'a tree that cannot be fetched' 3 'main: cannot fetch the tree of --git: fatal: ' --only main --git "$tmp/linux#gone"
check 'a stop of the main configuration is counted' test "$(wc -l <"$nights/latest/stops")" = 1
seq 4 >>"$nights/latest/stops"
# A night from the future makes the latest one the oldest.
install -D /dev/null "$nights/29990101T000000Z/shards"
nightly 'a night that keeps stopping is given up' 1 '^main: cannot fetch the tree' continue --keep 1
check 'nothing runs in a night that was given up' test ! -s "$fake/ran"
rm -r "$nights/29990101T000000Z"
nightly 'shards: the tree is fetched and built' 0 'main: building lab' build 2 --only main --git "$tmp/linux#next"
nightly 'shards: each runs its share' 0 'main: (1 of 1|2 of 2) items' shard 0
exec 5>"$nights/lock-1"
flock 5
nightly 'shards: a missing one fails the report' 1 '^shard 1 did not finish' report
check 'shards: a report is not final while one runs' test ! -e "$nights/latest/reported"
nightly 'shards: no night starts while one runs' 3 'a shard is still running' build 2 --keep 1
exec 5>&-
nightly 'shards: the other share' 0 'main: (1 of 1|2 of 2) items' shard 1
nightly 'shards: the report names the commit' 0 "^main +3 +0 .* lab linux $(git -C "$tmp/linux" rev-parse --short=12 HEAD)\$" report

echo check >"$fake/A.Three"
nightly 'shards: a night without a report job is built' 0 'main: building' build 1 --only main A.Three
nightly 'shards: its case fails' 0 'main: 1 of 1 items' shard 0 A.Three
nightly 'shards: the next night is built' 0 'was cut short' build 1 --only main --keep 1 A.Three
nightly 'shards: the case fails again' 0 'main: 1 of 1 items' shard 0 A.Three
nightly 'shards: the next night reports the failure' 1 'was cut short: main: A.Three: new' report
rm "$fake/A.Three"

echo 'suites | suites | stock | |' >"$tmp/suites-table"
mkdir -p "$tmp/suites/pjdfstest"
echo cut >"$fake/A.Suite"
SUITES=$tmp/suites "${launcher[@]}" --dir "$tmp/suite-nights" --table "$tmp/suites-table" pjdfstest >"$tmp/out" 2>&1 || true
check 'a suite that the budget interrupts has not passed' grep -q '^suites: pjdfstest: interrupted' "$tmp/out"
SUITES=$tmp/suites "${launcher[@]}" --dir "$tmp/fsx-skipped" --table "$tmp/suites-table" fsx >"$tmp/out" 2>&1 || true
check 'fsx is skipped without xfstests' grep -q '^suites: fsx: skip: .*SUITES/xfstests$' "$tmp/out"
mkdir "$tmp/suites/xfstests"
SUITES=$tmp/suites "${launcher[@]}" --dir "$tmp/fsx-nights" --table "$tmp/suites-table" fsx >"$tmp/out" 2>&1 || true
check 'fsx runs from the xfstests of the user' grep -qxF "suites: fsx: fail: fsx of $tmp/suites/xfstests" "$tmp/out"
printf '%s\n' 'all | suites | stock | | --topology two-node' 'one | suites | stock | | xfstests -g log' >"$tmp/suites-table"
SUITES=$tmp/suites "${launcher[@]}" --dir "$tmp/xfstests-nights" --table "$tmp/suites-table" xfstests >"$tmp/out" 2>&1 || true
check 'xfstests runs the quick group, without the topology' grep -qE '^all: xfstests: fail: .* stock -g quick -r --jobs auto ' "$tmp/out"
check 'a row can choose the tests of xfstests' grep -qE '^one: xfstests: fail: .* stock -g log --jobs auto ' "$tmp/out"
echo 'one | suites | stock | | xfstests -g replayed --budget=9m' >"$tmp/suites-table"
echo timeout >"$fake/A.Test"
SUITES=$tmp/suites nightly 'a failure before the end of the budget is reported' 1 '^one: A.Test: new: ' --dir "$tmp/cut-nights" --table "$tmp/suites-table"
check 'that failure does not finish xfstests' grep -q '^one: xfstests: interrupted' "$tmp/out"
echo error >"$fake/A.Test"
SUITES=$tmp/suites "${launcher[@]}" --dir "$tmp/error-nights" --table "$tmp/suites-table" >"$tmp/out" 2>&1 || true
check 'the end of the budget hides no error' grep -q '^one: xfstests: no verdict: A.Test' "$tmp/out"
rm "$fake/A.Test"
echo 'main | cases | stock | |' | cat - "$tmp/suites-table" >"$tmp/two-rows"
SUITES=$tmp/suites nightly 'a second row may be incomplete' 0 'nothing new' --dir "$tmp/rotation" --table "$tmp/two-rows" A.Three xfstests
SUITES=$tmp/suites nightly '--require-all fails for an incomplete row' 1 '^one: 1 of 1 items have no verdict' \
  --dir "$tmp/required" --table "$tmp/two-rows" --require-all A.Three xfstests
xfstests_night=(--dir "$tmp/resumed-nights" --table "$tmp/suites-table")
SUITES=$tmp/suites nightly 'the budget interrupts xfstests' 4 '^one: xfstests: interrupted' "${xfstests_night[@]}"
touch "$fake/refuse-resume"
SUITES=$tmp/suites nightly 'a refused resume is no error' 4 '^one: xfstests: interrupted' resume "${xfstests_night[@]}"
check 'xfstests then starts again' test "$(<"$fake/ran")" = one:A.Test
rm "$fake"/{refuse-resume,A.Suite}
SUITES=$tmp/suites nightly 'a resumed night finishes xfstests' 0 '^one: xfstests: pass' resume "${xfstests_night[@]}"
check 'its finished tests do not run again' test "$(<"$fake/ran")" = one:A.Suite
check 'the resumed run has the budget of its row' test "$(<"$fake/budget")" = 9m
echo timeout >"$fake/A.Test"
SUITES=$tmp/suites nightly 'a failed suite names its failed test' 1 '^one: xfstests: fail: A.Test: ' "${xfstests_night[@]}"
rm "$fake/A.Test"

echo 'costs | costs | stock | |' >"$tmp/table"
echo '{"costs": [{"grown": true, "accepted": true}]}' >"$fake/costs"
nightly 'an accepted cost passes' 0 '^costs: A.One: pass' --dir "$tmp/costs" A.One
echo '{"costs": [{"grown": true, "accepted": false, "text": "twice the writes"}]}' >"$fake/costs"
nightly 'a grown cost fails' 1 '^costs: A.One: new: twice the writes' --dir "$tmp/costs" A.One
echo '{}' >"$fake/costs"
nightly 'a cost that was not measured fails' 1 '^costs: A.One: new: no cost was compared' --dir "$tmp/costs" A.One

limit=120 lab nightly --dir "$tmp/release" --table "$repository/lab/nightly/release" nothing 2>"$tmp/out" || true
check 'every row of the release check lists its items' grep -q 'nothing: matches no case.* of standard sweep xfstests lockdep mixed costs$' "$tmp/out"

echo 'sweep | sweep | stock | |' >"$tmp/table"
nightly 'a sweep starts' 0 'nothing new' --keep 1
echo check >"$fake/A.Point2"
nightly 'a sweep continues in the next night' 1 '^sweep: A.Point2: new: ' --keep 1
echo error >"$fake/A.Point3"
nightly 'the error of a point is named' 4 'no verdict: A.Point3: ' --keep 1
nightly '--require-all cannot be added later' 2 'was started without this option' resume --require-all
rm "$fake"/A.Point?
jq '.points[0].outcome = "not_run"' "$repository/runner/testdata/nightly/sweep.json" >"$fake/sweep.json"
nightly '--require-all accepts no part of a sweep' 4 '^sweep: sweep: interrupted' --dir "$tmp/cut-sweep" --require-all
nightly '--require-all holds for a resume' 4 '^sweep: sweep: interrupted' resume --dir "$tmp/cut-sweep"
cp "$repository/runner/testdata/nightly/sweep.json" "$fake"
nightly '--require-all accepts a whole sweep' 0 '^sweep: sweep: pass' resume --dir "$tmp/cut-sweep"

# The culprit is on a merged branch that is older than the first fetch.
echo 'main | cases | KERNEL | |' >"$tmp/table"
git -C "$linux" branch side
commit 'a fix' fixes='"0012"'
nightly 'merge: the good night' 0 'nothing new' --dir "$tmp/merge" --git "$linux#next"
KERNEL_SRC=$linux nightly "a user's tree: the good night" 0 'nothing new' --dir "$tmp/own"
git -C "$linux" checkout -q side
commit harmless
commit guilty A.Two=check
commit harmless
git -C "$linux" checkout -q next
git -C "$linux" merge -q --no-commit -X ours side >/dev/null 2>&1
commit merge fixes=
nightly 'merge: the commit on the branch is named' 1 '^commit .*"guilty".* breaks A.Two in main$' --dir "$tmp/merge" --git "$linux#next"
check 'a lost fix is reported' grep -q "^main: the kernel no longer has .*: 0012" "$tmp/out"
check 'the tree is back at the commit of the night' cmp "$linux/serial" "$tmp/merge/linux/serial"
touch "$tmp/before"
KERNEL_SRC=$linux nightly "a user's tree is bisected" 1 '^commit .*"guilty"' --dir "$tmp/own"
check "a user's tree is not changed" test -z "$(find "$linux" -newer "$tmp/before")"

# The CI steps. The program that they copy hands over to the real one.
mkdir -p "$tree/build/runner" "$tmp"/{bin,artifacts/work} "$linux"/fs/{gfs2,ocfs2}
cp "$repository/runner/testdata/nightly/o2lab" "$tree/build/runner"
# shellcheck disable=SC2016 # for the fake
printf '#!/bin/sh\ncp "$4" "$3"\n' | install /dev/stdin "$tmp/bin/strip"
launcher=("${launcher[@]:0:${#launcher[@]}-1}" PATH="$tmp/bin:$PATH" ARTIFACTS="$tmp/artifacts" KERNEL=lab "$tree/lab/ci/step.sh")
touch "$tmp/artifacts/work/notes"
nightly "CI: a user's directory is not removed" 2 'work: this step would remove this directory' report
rm "$tmp/artifacts/work/notes"
# pipeline NAME CODE REGEX: only the build has the tree, and only the report may fetch it.
pipeline() {
  KERNEL_GIT='' KERNEL_SRC=$linux "${launcher[@]}" build >"$tmp/steps" 2>&1 || cat "$tmp/steps"
  KERNEL_GIT='' "${launcher[@]}" shard >>"$tmp/steps" 2>&1 || cat "$tmp/steps"
  nightly "CI: $1" "$2" "$3" report
}
export FAIL_ON=continuing BUDGET=1h
pipeline 'the first schedule' 1 ': 1 new failure \['
commit 'break another case' A.Three=timeout
commit harmless
KERNEL_GIT=$linux pipeline 'the report bisects' 1 'break another case.* breaks A.Three; 1 new failure; 1 still failing \['
check 'CI: junit.xml has the cases' grep -q '<testsuites .* tests="3" failures="2"' "$tmp/artifacts/report/junit.xml"
pipeline 'running all jobs again does not make them green' 1 '2 still failing; nothing new \['
export FAIL_ON=new
SHARDS=2 pipeline 'a lost shard' 1 '^shard 1 did not finish'
check 'CI: a lost case is named' grep -q 'lost: it should have run in shard 1' "$tmp/artifacts/report/summary.md"

grep ^sweep "$tree/lab/ci/schedule" >"$tmp/table"
pipeline 'the schedule starts a sweep' 0 'nothing new'
echo check >"$fake/A.Point2"
pipeline 'the next schedule continues the sweep' 1 '^sweep: A.Point2: new: '
rm "$fake/A.Point2"

cp "$tree/lab/ci/pull-request" "$tmp/table"
export KERNEL_BASELINE=HEAD^
commit 'change gfs2' fs/gfs2/file.c=1
pipeline 'the failures of the base do not count against a pull request' 0 '^gfs2: A.Two: also on the baseline'
commit 'break gfs2' A.One=skip A.Two=damage
pipeline 'a pull request that changes a failure' 1 '^gfs2: A.Two: new: audit fsck_clean'
check 'CI: a pull request that causes a skip' grep -q '^gfs2: A.One: ran before, and is now skipped' "$tmp/out"
check 'CI: a pull request stays out of the history' test ! -e "$tmp/artifacts/state/nightly/history/gfs2"
echo 2 >"$linux/fs/gfs2/file.c"
KERNEL_BASELINE=HEAD pipeline 'a change of fs/gfs2 runs GFS2' 0 '^gfs2 +0 +2 '
check 'CI: a change of fs/gfs2 runs no other stack' test "$(grep -cE '^(o2cb|dlm)' "$tmp/out")" = 0
check 'CI: a change of fs/gfs2 runs under lockdep' grep -qE '^lockdep-dlm +0 +2 ' "$tmp/out"
check 'CI: the cost of lockdep is announced' grep -q 'first build of the kernel with lockdep takes' "$tmp/steps"
check 'CI: try gets the changed file' grep -q -- '--changed-file fs/gfs2/file.c --selection smoke' "$fake/try-command"
export ONLY=races
commit 'add a race' fs/gfs2/file.c=3 A.Race=sure
pipeline 'a point fails only with the pull request' 1 '^races: change: new: Sweep.A/park: a crash'
check 'CI: --only without lockdep announces no such build' test "$(grep -c 'kernel with lockdep' "$tmp/steps")" = 0
commit 'remove the race' A.Race=
commit 'add a rare race' fs/gfs2/file.c=4 A.Race=unsure
pipeline 'an inconclusive comparison is no pass' 4 '^races: change: no verdict: Inconclusive: it is rare.$'
unset ONLY
commit 'break the build' syntax-error=1 A.Race= A.One= A.Two= A.Three=
commit 'fix the build' fs/gfs2/file.c=5 syntax-error=
pipeline 'a base that does not compile does not fail the row of try' 0 '^races: .*needs the kernel of --baseline'
summary

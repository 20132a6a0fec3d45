#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests lab/nightly/o2lab-nightly in a tree with fake builds and a fake `o2lab run`. The history and the comparison of nights are
# those of the real program. Needs no VM.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
unset KERNEL KERNEL_SRC KERNEL_CONFIG SERIES ARGS PATTERNS JOBS LEGS BUDGET SAMPLE ONLY SUITES

tree=$tmp/tree nights="$tmp/the nights" cache=$tmp/cache/o2lab
mkdir -p "$tree"/{lab,kernel-config/lib,images,cases/bugs/some-bug,runner} "$tmp/fake"
cp -r "$repository/lab/nightly" "$tree/lab"
touch "$tree/cases/bugs/some-bug/bug.toml"
echo default_version=6.12 >"$tree/kernel-config/lib/common.sh"
cat >"$tree/kernel-config/build.sh" <<'SCRIPT'
#!/bin/bash
[[ ! -e $FAKE/broken-${KERNEL_SRC##*/} ]] || { echo 'kernel: error: patch 0007 does not apply' >&2; exit 3; }
mkdir -p "$O2LAB_ROOT/build/kernel/$KERNEL"
echo "{\"source\": {\"version\": \"${KERNEL_SRC##*/}\"}}" >"$O2LAB_ROOT/build/kernel/$KERNEL/build.json"
SCRIPT
cat >"$tree/images/build.sh" <<'SCRIPT'
#!/bin/bash
mkdir -p "$O2LAB_ROOT/build/image/$1"
SCRIPT
# The files fail-NAME, hang-NAME and cut-NAME in $FAKE make a case fail, run until a signal, or use up the budget. The file
# verdict-CONFIGURATION has the verdict of all cases of that configuration.
cat >"$tmp/o2lab" <<'SCRIPT'
#!/bin/bash
case $* in
  *--gtest_list_tests*--selection\ empty*) exit ;;
  *--gtest_list_tests*) printf 'A.\n  One\n  Two\n  Three\n' && exit ;;
  run\ --build-only*) echo "${O2LAB_ROOT##*/}: $*" >>"$FAKE/built" && exit ;;
  repro*) [[ ! -e $FAKE/fail-$2 ]]; exit ;;
  run*--suite*)
    while [[ $1 != --results ]]; do shift; done
    mkdir -p "$2/1" && echo '{"text":"interrupted: the time budget is used up"}' >"$2/1/progress.jsonl"
    exit
    ;;
  run*/cases/suites/fsx.sh) echo "fsx of $XFSTESTS" && exit 1 ;;
  run*) ;;
  *) exec "$REAL_O2LAB" "$@" ;;
esac
[[ -n $O2LAB_KEEP_BUILDS ]] || exit 2
[[ ! -e $FAKE/no-kvm ]] || { echo 'o2lab: --accel kvm: /dev/kvm is missing' >&2; exit 3; }
if [[ $4 == --resume ]]; then
  journal=$5/progress.jsonl
  cases=$(jq -rs '.[0].asked.cases - [.[].case | select(. and .verdict != "skip") | "A." + .name] | .[]' "$journal")
else
  while [[ $1 != --results ]]; do shift; done
  id=$(date +%s%N) cases=${*:3}
  mkdir "$2/$id"
  journal=$2/$id/progress.jsonl
  jq -cn --arg id "$id" --arg cases "$cases" '{
    asked: {args: [], dir: "/", shard: [0, 1], cases: ($cases / " "), kernels: {}, image: "", plan: "", leg: ""},
    run: {schema: 1, $id, started_ns: 0, wall_offset_ns: (now * 1e6 | floor), duration_ns: 0, cases: [], kernel: {flavour: "stock"},
      command: "", seed: 1, host: {}, shard: {index: 0, total: 1}}}' >"$journal"
fi
echo '{"sitting":{"began":"2030-01-02T03:04:05.000000Z","first_lab":0,"wall_offset_ns":0}}' >>"$journal"
verdict=pass text=''
for name in $cases; do
  if [[ -e $FAKE/hang-$name ]]; then touch "$FAKE/hanging" && exec sleep 100; fi
  if [[ -e $FAKE/verdict-${O2LAB_ROOT##*/} ]]; then
    verdict=$(<"$FAKE/verdict-${O2LAB_ROOT##*/}") text='no node'
  elif [[ $verdict == skip ]]; then
    text='not started: the time budget is used up'
  elif [[ -e $FAKE/cut-$name ]]; then
    verdict=skip text='interrupted: the time budget is used up'
  else
    verdict=pass text=''
    if [[ -e $FAKE/fail-$name ]]; then verdict=fail text='<b>wrong</b> | `data`'; fi
    echo "${O2LAB_ROOT##*/}:$name" >>"$FAKE/ran"
  fi
  printf '{"case":{"suite":"A","name":"%s","verdict":"%s","messages":[{"text":"%s","file":"","line":0}],"dir":"cases/%s",%s}}\n' \
    "${name#A.}" "$verdict" "$text" "$name" \
    '"failure_class":null,"started_ns":0,"ended_ns":1,"duration_ns":1,"intervals":[],"kernel_reports":[],"artefacts":[]' >>"$journal"
done
echo '{"ended":""}' >>"$journal"
SCRIPT
touch "$tree"/images/{default,stack,suite}.packages
chmod +x "$tree"/{kernel-config,images}/build.sh "$tmp/o2lab"
# As an editor on Windows saves it.
printf '\xef\xbb\xbfmain | cases | KERNEL | |\r\n# comment\r\nold | cases | stock | KERNEL_SRC=6.1 |\r\nnew | cases | stock | KERNEL_SRC=7.3 |\r\nbugs | bugs | stock | |' >"$tmp/table"
launcher=(env "${env_of_lab[@]}" XDG_CACHE_HOME="$tmp/cache" FAKE="$tmp/fake" REAL_O2LAB="$O2LAB" O2LAB="$tmp/o2lab" NIGHTS="$nights"
  CONFIGURATIONS="$tmp/table" "$tree/lab/nightly/o2lab-nightly")

# nightly NAME CODE REGEX ARGUMENT…: checks the exit code and the output.
nightly() {
  local code=0
  : >"$tmp/fake/ran"
  "${launcher[@]}" "${@:4}" >"$tmp/out" 2>&1 || code=$?
  if ((code == $2)) && grep -qE -- "$3" "$tmp/out"; then ok "$1"; else not_ok "$1" "exit $code ($2 wanted), /$3/ wanted:" "$(tail -n 12 "$tmp/out")"; fi
}
ran_on() { cut -d: -f1 "$tmp/fake/ran" | paste -sd' '; }
count_nights() { find "$nights" -maxdepth 2 -name shards | wc -l; }

nightly 'a budget without a unit' 2 '--budget 6: not a duration' --budget 6
nightly 'an unknown configuration' 2 'there are main old new bugs$' --only olt
nightly 'a pattern without a match' 2 'B: matches no case' B
echo 'main | cases | stock' >"$tmp/short-row"
nightly 'a row that lacks columns' 2 'short-row:1: a row needs five columns' --table "$tmp/short-row"
ARGS='--selection empty' nightly 'a main configuration without cases' 2 'main: the options select no case'
nightly 'continue without a request' 0 'no nightly run is pending' continue
check 'bad input starts no night' test "$(count_nights)" = 0

touch "$tmp/fake/no-kvm"
nightly 'a host problem ends the run at once' 3 'main: o2lab stopped with exit code 3'
rm "$tmp/fake/no-kvm"
touch "$tmp/fake/cut-A.Two"
nightly 'the run continues after a host problem' 1 '^main +[0-2] +0 +0 +0 +[1-3] ' continue --only main,bugs
check 'an incomplete main configuration is a problem' grep -q '^main: [1-3] of 3 items have no verdict' "$tmp/out"
rm "$tmp/fake/cut-A.Two"
cp "$tmp/fake/ran" "$tmp/first"
nightly 'resume runs the rest, and a sample' 0 '^main +3 +0 +0 +0 +0 ' resume --only main,old --sample 2
check 'resume runs no case twice' test "$(sort "$tmp/first" "$tmp/fake/ran" | grep -c ^main)" = 3
check 'resume keeps the results in one run' test "$(find "$nights/latest/main/" -name progress.jsonl | wc -l)" = 1
check 'a sample has the given size' test "$(grep -c ^old "$tmp/fake/ran")" = 2
check 'all this was one night' test "$(count_nights)" = 1
untested=$(printf 'old:A.%s\n' One Two Three | grep -vxFf "$tmp/fake/ran")

touch "$tmp/fake/fail-A.One" "$tmp/fake/fail-some-bug"
nightly 'a new failure' 1 '^main: 1 new failure \(failing: A.One' --sample 1
check 'the longest untested configuration follows the main one' test "$(ran_on)" = 'main main main new old'
check 'the longest untested case comes first' grep -qx "$untested" "$tmp/fake/ran"
out=$nights/latest/main/shard-0
check 'a night lists the one earlier run of its configuration' test -s "$out/$(<"$out/earlier-runs")/progress.jsonl"
check 'a bug that no longer reproduces is new' grep -q '^bugs: some-bug: new: fail' "$tmp/out"
check 'the matrix has the date of a cell' grep -q '<th>A.Two</th><td class="pass tonight".*>pass 2030-01-02<' "$nights/latest/index.html"
check 'a message stays text in HTML' test "$(grep -c '<b>' "$nights/latest/index.html")" = 0
check 'a message stays text in Markdown' grep -qxF -- "- \`main: A.One: new: fail: <b>wrong</b> | 'data'\`" "$nights/latest/summary.md"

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
nightly 'a failure is new only once' 0 '^main: Nothing new.* 1 still failing' --only main,bugs --keep 2
exec 5>&-
check 'what is in use or is not ours stays' \
  test -d "$cache/kernel/lab-read" -a -L "$cache/kernel/work/moved" -a -d "$cache/image/root-locked" -a -d "$nights/20200101T000000Z-bug-XYZ"
rm -rf "$nights/20200101T000000Z-bug-XYZ"
nightly 'a night without a request only prunes' 0 'removed 2 entries' continue --keep 2
check 'the program decides what the cases need' grep -q '^main: run --build-only --kernel stock .*--selection all' "$tmp/fake/built"
check 'old nights are removed' test "$(count_nights)" = 2
check 'only unused builds are removed' test "$(cd "$cache" && echo kernel/stock-* kernel/src/* image/*)" = \
  'kernel/stock-linked kernel/stock-recent kernel/src/debian-6.1.2-1_deb12 image/*'
rm "$tmp"/fake/fail-*

nightly 'a failure is fixed' 0 'nothing new' --only main A.One
touch "$tmp/fake/fail-A.One"
nightly 'a failure that returns is new' 1 '^main: A.One: new: fail' --only main A.One
rm "$tmp/fake/fail-A.One"
check 'a repetition that passes does not hide a failure' test "$(jq -nr -L "$tree/lab/nightly/lib" \
  'include "matrix"; {} | add_result("N"; {result: "fail"}) | add_result("N"; {result: "pass"}) | .result')" = fail

echo skip >"$tmp/fake/verdict-main"
nightly 'a main configuration that skips every case' 1 '^main: no item has a verdict' --only main,new A.Two
echo error | tee "$tmp/fake/verdict-main" >"$tmp/fake/verdict-new"
nightly 'cases that cannot run' 1 '^main: 1 of 1 items have no verdict' --only main,new A.Two
nightly 'cases that still cannot run' 4 '^new: no item has a verdict' --only main,new A.Two
rm "$tmp"/fake/verdict-*

touch "$tmp/fake/broken-6.1" "$tmp/fake/broken-6.12@latest"
nightly 'a failed build is reported' 1 '^old: cannot build stock: patch 0007 does not apply' --only main,old,new A.Two
check 'the others run after a failed build' test "$(ran_on)" = 'main new'
check "the recorded version replaces Debian's newest" grep -q "^main: Debian's newest kernel is replaced.*patch 0007" "$tmp/out"
rm "$tmp"/fake/broken-*

touch "$tmp/fake/hang-A.Two"
"${launcher[@]}" --only main --budget 1h A.Two >/dev/null 2>&1 &
pid=$!
until_true 60 test -e "$tmp/fake/hanging"
nightly 'only one run at a time' 3 'another o2lab-nightly holds this lock'
{ kill -9 "$pid" && wait "$pid"; } 2>/dev/null || true
check 'kill -9 ends the cases too' flock -w 20 "$nights/lock" true
rm "$tmp/fake/hang-A.Two"
echo 1 >"$nights/latest/shard-0.deadline"
nightly 'a run does not continue after its deadline' 1 '^shard 0 did not finish' continue
check 'nothing runs after the deadline' test ! -s "$tmp/fake/ran"

git init -q -b next "$tmp/linux"
git -C "$tmp/linux" -c user.name=A -c user.email=a@example.org commit -q --allow-empty -m first
nightly "a user's tree is not overwritten" 2 'linux: --git would overwrite this directory' --dir "$tmp" --git "$tmp/linux#next"
nightly 'a tree that cannot be fetched' 3 'main: cannot fetch the tree of --git: fatal: ' --only main --git "$tmp/linux#gone"
check 'a stop of the main configuration is counted' test "$(wc -l <"$nights/latest/stops")" = 1
seq 4 >>"$nights/latest/stops"
# A night from the future makes the latest one the oldest.
install -D /dev/null "$nights/29990101T000000Z/shards"
nightly 'a night that keeps stopping is given up' 1 '^main: cannot fetch the tree' continue --keep 1
check 'nothing runs in a night that was given up' test ! -s "$tmp/fake/ran"
rm -r "$nights/29990101T000000Z"
nightly 'shards: the tree is fetched and built' 0 'main: building lab' build 2 --only main --git "$tmp/linux#next"
nightly 'shards: each runs its share' 0 'main: 2 of 2 items' shard 0
exec 5>"$nights/lock-1"
flock 5
nightly 'shards: a missing one fails the report' 1 '^shard 1 did not finish' report
check 'shards: a report is not final while one runs' test ! -e "$nights/latest/reported"
nightly 'shards: no night starts while one runs' 3 'a shard is still running' build 2 --keep 1
exec 5>&-
nightly 'shards: the other share' 0 'main: 1 of 1 items' shard 1
nightly 'shards: the report names the commit' 0 "^main +3 +0 .* lab linux $(git -C "$tmp/linux" rev-parse --short=12 HEAD)\$" report

touch "$tmp/fake/fail-A.Three"
nightly 'shards: a night without a report job is built' 0 'main: building' build 1 --only main A.Three
nightly 'shards: its case fails' 0 'main: 1 of 1 items' shard 0 A.Three
nightly 'shards: the next night is built' 0 'was cut short' build 1 --only main --keep 1 A.Three
nightly 'shards: the case fails again' 0 'main: 1 of 1 items' shard 0 A.Three
nightly 'shards: the next night reports the failure' 1 'had no report: .*main: new: A.Three' report

echo 'suites | suites | stock | |' >"$tmp/suites-table"
mkdir -p "$tmp/suites/pjdfstest"
SUITES=$tmp/suites "${launcher[@]}" --dir "$tmp/suite-nights" --table "$tmp/suites-table" pjdfstest >"$tmp/out" 2>&1 || true
check 'a suite that the budget interrupts has not passed' grep -q '^suites: pjdfstest: interrupted' "$tmp/out"
SUITES=$tmp/suites "${launcher[@]}" --dir "$tmp/fsx-skipped" --table "$tmp/suites-table" fsx >"$tmp/out" 2>&1 || true
check 'fsx is skipped without xfstests' grep -q '^suites: fsx: skip: .*SUITES/xfstests$' "$tmp/out"
mkdir "$tmp/suites/xfstests"
SUITES=$tmp/suites "${launcher[@]}" --dir "$tmp/fsx-nights" --table "$tmp/suites-table" fsx >"$tmp/out" 2>&1 || true
check 'fsx runs from the xfstests of the user' grep -qxF "suites: fsx: fail: fsx of $tmp/suites/xfstests" "$tmp/out"

# The CI report of a night in which nothing is new, because the nodes did not start in the night before either.
mkdir -p "$tmp"/ci/{build/runner,night/shard-0/leg/latest} "$tmp/artifacts/work"
echo '{}' >"$tmp/ci/night/shard-0/leg/latest/progress.jsonl"
cat >"$tmp/ci/build/runner/o2lab" <<'SCRIPT'
#!/bin/bash
[[ $1 == merge ]] || exit 0
mkdir -p "$5/latest"
touch "$5"/latest/{summary.md,results.ktap}
echo '{"cases": [{"verdict": "error"}]}' >"$5/latest/results.json"
exit 1
SCRIPT
chmod +x "$tmp/ci/build/runner/o2lab"
tar -C "$tmp/ci" -cf "$tmp/artifacts/build.tar.zst" build night
launcher=(env -u GITHUB_STEP_SUMMARY ARTIFACTS="$tmp/artifacts" FAIL_ON=new "$repository/lab/ci/step.sh")
touch "$tmp/artifacts/work/notes"
nightly "CI: a user's directory is not removed" 2 'work: this step would remove this directory' report
rm "$tmp/artifacts/work/notes"
nightly 'CI: cases without a verdict fail every night' 1 '^cases without a verdict: 1' report

for file in github gitlab; do
  check "$file.yml has the steps that lab/ci/test.sh runs" \
    test "$(grep -o 'make -C o2lab [a-z-]*' "$repository/lab/ci/$file.yml" | cut -d' ' -f4 | paste -sd' ')" = 'ci-build ci-shard ci-report'
done
summary

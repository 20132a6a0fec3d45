#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the helper scripts with a fake Slurm and a fake build. Needs no VM and takes a second.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT

nightly=$tmp/tree/lab/nightly
mkdir -p "$nightly" "$tmp/bin"
cp "$repository"/lab/nightly/{submit.sh,nightly.sbatch,forward_signals.sh} "$nightly"
cat >"$nightly/night.sh" <<'SCRIPT'
#!/bin/sh
echo '{"shards": 2}' >"$2/plan.json"
touch "$2/$1-ran"
SCRIPT
cat >"$tmp/bin/sbatch" <<'SCRIPT'
#!/bin/sh
printf '%s\n' "$@" >"$0.asked"
while [ $# -gt 0 ] && [ "$1" != --wrap ]; do shift; done
if [ $# -gt 0 ]; then sh -c "$2"; echo '8002;kvm'; else echo '8001;kvm'; fi
SCRIPT
chmod +x "$nightly/night.sh" "$tmp/bin/sbatch"
night="$tmp/it's \$night & 100%a ü"
check 'submit.sh: several clusters: prints the ids' test "$(LC_ALL=C PATH=$tmp/bin:$PATH "$nightly/submit.sh" "$night" 2)" = '8001 8002'
check 'submit.sh: several clusters: the merge waits for the array' \
  test "$(grep -cx -e --dependency=afterany:8001 -e --clusters=kvm "$tmp/bin/sbatch.asked")" = 2
check 'submit.sh: a directory name with special characters reaches the merge job' test -e "$night/merge-ran"
check 'submit.sh: a percent sign in the name is escaped for Slurm' grep -q '^--output=.*100%%a' "$tmp/bin/sbatch.asked"
install /bin/false "$nightly/o2lab-nightly" # as for a tree that does not compile
BUDGET=1h30m PATH=$tmp/bin:$PATH "$nightly/submit.sh" "$night" 2 >/dev/null
check 'submit.sh: the time limit follows the budget, and the last job bisects' test "$(grep -cx -e --time=100 -e finish "$tmp/bin/sbatch.asked")" = 2

shard() { NIGHT=$night O2LAB_TREE=$tmp/tree O2LAB_STATE=$tmp/night-state SLURM_ARRAY_TASK_ID=0 bash "$nightly/nightly.sbatch"; }
shard
check 'nightly.sbatch: its state is private' test "$(stat -c %a "$tmp/night-state")" = 700
rm "$night/shard-ran"
if chown $((EUID + 1)) "$tmp/night-state" 2>/dev/null; then
  code=0
  shard 2>"$tmp/err" || code=$?
  check "nightly.sbatch: refuses another user's state" test "$code" = 3 -a ! -e "$night/shard-ran"
else
  skip "nightly.sbatch: refuses another user's state" 'needs root'
fi

# In this fake build, a grandchild process holds a lock, so the lock shows whether the whole build has exited.
cat >"$tmp/Makefile" <<MAKE
all:
	@echo \$\$PPID >$tmp/make.pid; $repository/lab/make/part.sh build 100 TERM flock $tmp/lock sh -c 'touch $tmp/begun; sleep 100; :' && true
MAKE
for where in 'in a pipe' 'on a terminal'; do
  rm -f "$tmp/begun"
  # The second command keeps the terminal open after make has exited.
  line="make -f $tmp/Makefile; flock $tmp/lock true"
  if [[ $where == *pipe ]]; then command=(sh -c "$line"); else command=(script -qc "$line" "$tmp/typescript"); fi
  env "${env_of_lab[@]}" "${command[@]}" </dev/null >"$tmp/out" 2>&1 &
  until_true 30 test -e "$tmp/begun"
  kill -TERM "$(<"$tmp/make.pid")"
  check "part.sh: SIGTERM for make ends the build $where" flock -w 20 "$tmp/lock" true
done
code=0
"$repository/lab/make/part.sh" part 100 TERM sh <<<'exit 7' || code=$?
check 'part.sh: passes on input and exit code' test "$code" = 7

step=("$repository/lab/make/part.sh" step)
# shellcheck disable=SC2016 # for the shell of the step
slow_build=(sh -c 'for i in $(seq 25); do echo $i; sleep 0.2; done')
"${step[@]}" idle:2 TERM "${slow_build[@]}" </dev/null >"$tmp/out" 2>&1 || true
check 'part.sh: a build that advances outlasts its limit' grep -qx 25 "$tmp/out"
"${step[@]}" 1 TERM "${slow_build[@]}" </dev/null >"$tmp/out" 2>&1 || code=$?
check 'part.sh: any other step ends at its limit' test "$code $(grep -c '^step: still running after 1 s' "$tmp/out")" = '124 1'
flock "$tmp/lock" "${step[@]}" idle:1 TERM flock -E 75 -w 4 "$tmp/lock" true </dev/null >/dev/null 2>&1 || code=$?
check 'part.sh: a build that waits for a lock outlasts its limit' test "$code" = 75
"${step[@]}" idle:1 TERM sleep 60 </dev/null >/dev/null 2>"$tmp/err" || true
check 'part.sh: a build without progress is ended' grep -q '^step: no progress for 1 s: .* the same command continues' "$tmp/err"
check 'part.sh: lists only the processes of the step' test "$(wc -l <"$tmp/err") $(grep -c 'sleep 60$' "$tmp/err")" = '3 1'

# shellcheck disable=SC2016 # for ninja
printf '%s\n' 'rule r' '  command = test $out != bad && touch $out' 'build a: r' 'build b: r a' 'build bad: r' >"$tmp/build.ninja"
compile=("$repository/lab/make/compile.sh" "$tmp")
check 'compile.sh: counts the steps' test "$("${compile[@]}" b 0 | cut -d, -f1 | xargs)" = 'b: compile 1 of 2 b: compile 2 of 2'
check 'compile.sh: is silent without work' test -z "$("${compile[@]}" b 0)"
"${compile[@]}" bad >"$tmp/out" || code=$?
check 'compile.sh: passes on an error' test "$code $(grep -c '^FAILED: .*bad' "$tmp/out")" = '1 1'

parallel=$repository/lab/make/build-parallel.sh
mkfifo "$tmp/meeting"
check 'build-parallel.sh: runs the builds at the same time' \
  test "$(timeout 20 "$parallel" "cat $tmp/meeting" "sh -c 'echo met >$tmp/meeting'")" = met
# The sleeps are short, because one that starts just after the signal does not get it.
long_build="$repository/lab/make/part.sh build 100 TERM flock $tmp/lock sh -c 'trap \"echo noise >&2; exit\" TERM; touch $tmp/begun
  for _ in \$(seq 1000); do sleep 0.1; done'"
rm -f "$tmp/begun"
code=0
timeout 50 "$parallel" "$long_build" "sh -c 'until [ -e $tmp/begun ]; do sleep 0.1; done; echo broken >&2; exit 4'" 2>"$tmp/err" || code=$?
check 'build-parallel.sh: a failure gives its exit code and only its message' test "$code $(<"$tmp/err")" = '4 broken'
check 'build-parallel.sh: a failure ends the other builds' flock -n "$tmp/lock" true
for signal in INT TERM HUP KILL; do
  rm -f "$tmp/begun"
  env --default-signal=INT,HUP "${env_of_lab[@]}" "$parallel" true "$long_build" >"$tmp/out" 2>&1 &
  until_true 30 test -e "$tmp/begun"
  code=0
  { kill -s "$signal" $! && wait $! || code=$?; } 2>/dev/null
  check "build-parallel.sh: SIG$signal ends the builds" flock -w 20 "$tmp/lock" test "$code" = $((128 + $(kill -l "$signal")))
done

# The first commit of this fake project has no target smoke. The second fails its smoke run if the patch has been edited.
project=$tmp/project
mkdir -p "$project"/{runner/tests/bench,kernel-config/patches} "$tmp/bench"
cp "$repository/runner/tests/bench/first_run_bench.sh" "$project/runner/tests/bench/"
touch "$project/kernel-config/patches/series"
cat >"$project/Makefile" <<'MAKE'
lab-test:
	test -z "$$KERNEL" && mkdir -p results/1/cases/A $$XDG_CACHE_HOME/o2lab/checkpoints
	head -c 1500000 /dev/urandom >$$XDG_CACHE_HOME/o2lab/checkpoints/1
	echo '{"verdict": "pass"}' >results/1/cases/A/verdict.json
kernel:
MAKE
commit_project() { git -C "$project" add -A && git -C "$project" -c user.name=a -c user.email=a@example.org commit -qm commit; }
git init -q "$project" && commit_project
printf 'smoke:\n\t! grep -q edited kernel-config/patches/bench.patch\n' >>"$project/Makefile" && commit_project
code=0
KERNEL=debug TMPDIR=$tmp/bench "$project/runner/tests/bench/first_run_bench.sh" HEAD~ HEAD >"$tmp/out" 2>"$tmp/err" || code=$?
check 'first_run_bench.sh: three times for both commits' test "$(grep -cE '^[^0-9]+[0-9]+ s \| [0-9]+ s \|' "$tmp/out")" = 3
check 'first_run_bench.sh: the size of the checkpoints and its ratio' grep -qF '| 2 MB | 2 MB | 1.00 |' "$tmp/out"
check 'first_run_bench.sh: marks a failed run' grep -qE 'smoke \| +\| [0-9]+ s \(failed\) \| \|$' "$tmp/out"
check 'first_run_bench.sh: exits with 1 after a failed run, and leaves no clone' test "$code" = 1 -a -z "$(ls "$tmp/bench")"

check 'o2lab cp: every image has an sftp server' test -z "$(grep -Lx openssh-sftp-server "$repository"/images/*.packages)"

export O2LAB
check 'lab/docs/bugs.md is current' "$repository/cases/bugs/write-list.sh" --check
mkdir -p "$tmp/tree/cases/bugs/added" "$tmp/tree/lab/docs"
ln -s "$repository/kernel-config" "$tmp/tree/"
cp "$repository/cases/bugs/write-list.sh" "$tmp/tree/cases/bugs"
(cd "$tmp/tree" && touch cases/bugs/not-reproduced.md)
printf '%s\n' 'title = "O_A|O_B <b>"' 'source = []' 'case = "Bug.Added"' 'kernels = ["stock"]' 'symptom.verdict = "v"' 'bad = { without = ["0001"] }' \
  'expect = { rate = 1, one_run = "1 s" }' 'status.seen_on = ["6.12"]' >"$tmp/tree/cases/bugs/added/bug.toml"
check 'write-list.sh: notices a bug that is not listed' grep -q 'run make bug-list' <("$tmp/tree/cases/bugs/write-list.sh" --check 2>&1)
"$tmp/tree/cases/bugs/write-list.sh"
# shellcheck disable=SC2016 # Markdown
check 'write-list.sh: a title stays text' grep -qF '| O_A\|O_B \<b> | 6.12 | | `fixes/0001` |' "$tmp/tree/lab/docs/bugs.md"
mkdir "$tmp/tree/cases/bugs/open"
sed 's/Added/Open/; s/^bad = .*/bad = {}/' "$tmp/tree/cases/bugs/added/bug.toml" >"$tmp/tree/cases/bugs/open/bug.toml"
"$tmp/tree/cases/bugs/write-list.sh"
check 'write-list.sh: groups the bugs by state, those without a fix first' test \
  "$(grep -oE '^(## .*|\| \[[a-z]+)' "$tmp/tree/lab/docs/bugs.md" | tr -d '\n')" = '## Without a fix| [open## Fixed by the lab| [added'

# Without that symbol, the case would be a known failure on every kernel.
symbol=$(grep -oP 'grep -qw \K\w+(?= /proc/kallsyms)' "$repository/cases/unpatched-waiter-survives.sh")
check 'unpatched-waiter-survives.sh: a fix defines the symbol that it looks for' grep -q "^+bool $symbol(" "$repository"/kernel-config/fixes/*.patch

summary

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that the cases, stored files, commands and variables of the releases in runner/testdata/releases still work.
# Usage: promises_test.sh              needs no VM; run `ninja -C build/runner releases` first
#        promises_test.sh ARGUMENT…    boots nodes: runs `o2lab run ARGUMENT…` with the cases of each release. For a release with recorded
#                                      runs, also resumes one, and runs the cases $KNOWN (default: Bug.AppendLost) on stock@none with that
#                                      release's known failures.
set -euo pipefail

# shellcheck source=runner/tests/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=runner/tests/release_lib.sh
source "$(dirname "$0")/release_lib.sh"
trap 'end_all; rm -rf "$tmp" "$rt"' EXIT
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX MAKEFLAGS KERNEL KERNEL_SRC SERIES STACK CASES ARGS LABS CI

values() { jq -c 'tostream | select(length == 2 and .[1] != {} and .[1] != [])' "$1" | sort; }
keys() { jq -c 'paths | map(if type == "number" then 0 else . end)' "$@" | sort -u; }
# keeps values|keys WHAT OLD NEW: checks that the JSON file NEW has all values or all keys of OLD.
keeps() {
  local old missing
  old=$("$1" "$3")
  missing=$(comm -23 - <("$1" "$4") <<<"$old")
  if [[ -n $old && -z $missing ]]; then ok "$release: $2 keeps its $1"; else not_ok "$release: $2 keeps its $1" "$(head -n 5 <<<"$missing")"; fi
}
# answers_alike NAME ARGUMENT…: runs o2lab, and checks its exit code and JSON keys against those recorded in printed/NAME.
answers_alike() {
  local code=0
  lab "${@:2}" >"$tmp/json" 2>"$tmp/err" </dev/null || code=$?
  check "$release: o2lab ${*:2}: exit code" test "$code" = "$(<"printed/$1.exit")"
  keeps keys "o2lab ${*:2}" "printed/$1" "$tmp/json"
}

stored_files() {
  local old=$tmp/$release
  cp "$old/history.db" "$tmp/before.db"
  answers 0 'Fencing\.TwoNodeSplit' history --results "$old"
  check "$release: a look leaves its history as it is" cmp "$old/history.db" "$tmp/before.db"
  mkdir "$old/anew"
  lab history --results "$old/anew" --import "$old/run" >"$tmp/out"
  check "$release: its history says the same as its run" \
    diff <(lab history --json --results "$old" '*') <(lab history --json --results "$old/anew" '*')
  values "$old/run/results.json" >"$tmp/values"
  answers 1 '3 failed' report "$old/run"
  check "$release: a new report keeps every value of its run" test -z "$(values "$old/run/results.json" | comm -13 - "$tmp/values")"
  answers 0 . compare "$old/run" "$old/run" --results "$old"
  answers 0 '--repeat 3' repro "$old/bundle.tar.zst" --repeat 3
}

# Checks that the release's scripts, bug.toml files and C++ cases load, and that its case names still exist in the current tree.
recorded_cases() {
  answers_alike list.json list --json
  check "$release: no script is left out" test ! -s "$tmp/err"
  check "$release: each case keeps its nodes, selection and part" \
    test -z "$(comm -23 <(case_settings printed/list.json) <(case_settings "$tmp/json"))"
  check "$release: today's cases have all its names" test -z "$(comm -23 <(jq -r '.[].name' printed/list.json | sort) \
    <(O2LAB=$today O2LAB_ROOT=$repository lab list --json | jq -r '.[].name' | sort))"
  answers 0 '^append-lost$' repro
  check "$release: each bug.toml is read" diff <(grep -v '^ ' "$tmp/out" | sort) <(printf '%s\n' cases/bugs/*/bug.toml | cut -d/ -f3 | sort)
}
case_settings() { jq -c '.[] | {name, nodes, selection, part}' "$1" | sort; }

recorded_history() {
  cp runs/history.db "$tmp/before.db"
  answers_alike history.json history --json --results runs
  check "$release: a look leaves its history as it is" cmp runs/history.db "$tmp/before.db"
  answers_alike morning.json morning --night '*' --json --results runs
  answers_alike compare.json compare runs/passed runs/rate --json --results runs
  answers 0 '^Nothing new' morning --night runs/passed --results runs
  lab doctor --json >"$tmp/json" || true # the exit code depends on the host
  keeps keys 'o2lab doctor --json' printed/doctor.json "$tmp/json"
}

# Checks that each command gives a finished run its original exit code. --resume also reads the release's expected.toml.
recorded_runs() {
  local run code file
  cp -a runs before
  for run in passed filtered no-skips rate known failed; do
    code=$(<"printed/$run.exit")
    # A run on stock@none would build that kernel first.
    [[ $run == known ]] || answers "$code" 'nothing is left to run' run --resume "runs/$run"
    answers "$code" ' passed, ' report "runs/$run"
    for file in run.json results.json; do keeps values "$run/$file" "before/$run/$file" "runs/$run/$file"; done
    answers "$code" ' passed, ' merge "runs/$run" --results merged
    keeps keys "$run: verdict.json, timing.json" <(cat "before/$run"/cases/*/{verdict,timing}.json) <(cat merged/latest/cases/*/{verdict,timing}.json)
  done
  for run in interrupted killed; do answers 1 '^1 passed, ' merge "runs/$run" --results merged; done
  # The key is a hash over the patches of the series, which change. o2lab compares the key only after it has parsed the whole
  # file.
  jq '.asked.key = "other" | .asked.series = ""' before/bisect/bisect.json >runs/bisect/bisect.json
  answers 2 'has other patches now' bisect --resume runs/bisect --results merged
}

recorded_night() {
  answers 0 '^shard 1: 1 cases' plan --shards 2 --out "$tmp/plan.json" Backends.SecondOneRegisters HeartbeatMode.RefusesEveryOtherWord
  keeps keys plan.json night/plan.json "$tmp/plan.json"
  check "$release: its plan still holds" lab plan --check night/plan.json
  script_answers 0 'nothing is left to run' "$repository/lab/nightly/night.sh" shard night 0
  script_answers "$(<printed/night.exit)" '^4 passed, 0 failed' "$repository/lab/nightly/night.sh" merge night merged
  keeps keys 'results.json of its night' night/merged/latest/results.json merged/latest/results.json
  answers 0 '^4 passed, 0 failed' report night/merged/latest
}

recorded_on_nodes() {
  local journal=runs/interrupted/progress.jsonl known
  if [[ ! -e $repository/build/kernel/stock || ! -e $repository/build/kernel/stock@none ]]; then
    skip "$release: its interrupted run and its known failures" 'they need the kernels stock and stock@none'
    return
  fi
  ln -s "$repository/build" build
  # A run can be resumed only with its original builds, so the journal gets the hashes of the current ones.
  sed -i -e "1s/$(jq -r .kernel.hash runs/interrupted/run.json)/$(jq -r .hash build/kernel/stock/build.json)/g" \
    -e "1s/$(jq -r .image_hash runs/interrupted/run.json)/$(jq -r .hash build/image/default/image.json)/g" "$journal"
  answers 0 '^3 passed, 0 failed, 0 skipped' run --resume runs/interrupted
  answers 0 '^3 passed, 0 failed, 0 skipped' merge runs/interrupted --results merged
  read -ra known <<<"${KNOWN:-Bug.AppendLost}"
  answers 0 "^0 passed, 0 failed, 0 skipped, ${#known[@]} failed as expected" run --kernel stock@none --results runs "${known[@]}"
  keeps keys progress.jsonl runs/passed/progress.jsonl <(cat "$journal" runs/latest/progress.jsonl)
}

# in_its_checkout COMMAND…: runs the command with the release's scripts, bugs and topologies, and with an o2lab that contains the
# release's C++ cases.
in_its_checkout() {
  local today=$O2LAB
  local -x O2LAB_ROOT=$tmp/$release
  local O2LAB=$with_its_cases
  cd "$O2LAB_ROOT"
  "$@"
  cd "$OLDPWD"
}

if (($# == 0)); then
  # This tree has no builds, so a valid command fails only when it needs a kernel.
  export O2LAB_ROOT=$tmp/tree
  mkdir "$O2LAB_ROOT"
  ln -s "$repository"/{lab,kernel-config} "$O2LAB_ROOT"
fi
for archive in "$data"/*.tar.xz; do
  release=$(basename "$archive" .tar.xz)
  with_its_cases=$repository/build/runner/o2lab-$release
  unpack_checkout "$tmp/$release"
  if (($#)); then
    O2LAB=$with_its_cases answers 0 ' 0 failed' run --expected "$data/corrected.toml" --results "$tmp/results" --bundles 0 "$@"
    [[ ! -d $tmp/$release/runs ]] || in_its_checkout recorded_on_nodes
    continue
  fi
  O2LAB=$with_its_cases answers 0 '^Heartbeat\.EveryNodeSeesEveryOther' list
  for file in "$tmp/$release"/lab/*.toml; do
    if grep -qF '[cluster]' "$file"; then answers 3 'not built' run --topology "$file"; fi
  done
  if [[ -d $tmp/$release/runs ]]; then
    add_empty_builds "$tmp/$release"
    for part in recorded_{cases,history,runs,night}; do in_its_checkout "$part"; done
  else
    stored_files
  fi
done
if (($#)); then
  summary
  exit
fi

while read -r command options; do
  lab "$command" --help >"$tmp/help"
  missing=
  for option in $options; do grep -qE -- "^ +(-[-a-z]+, *)*$option([ ,]|$)" "$tmp/help" || missing+=" $option"; done
  check "o2lab $command has its options" test -z "$missing"
done < <(grep -v '^#' "$data/options")

release=manuals
one=Failover.KilledTwiceInARow
answers 3 'not built' run 'Fencing.*' --jobs 2 --fresh
answers 3 'not built' run "$one" --repeat 20 --keep --no-faults --naive-disk
answers 3 'not built' run --selection nightly --kernel debug
answers 3 'not built' run "$one" --until-confident 0.95 --rate 0.05
answers 3 'not built' up three-node --mode user --ready o2cb
answers 3 'not built' up stack-three-node --ready managed
answers 2 'no lab runs' exec all -- true
answers 0 '^\[\]$' status --json
answers 0 'case\.cc' new-bug name-lost-after-read-error

make -C "$repository" -p help >"$tmp/targets"
for target in deps kernel image runner test lab-test night-builds lab-nightly judge-test morning-test try-test hosts-test packages posting \
  servers bench bench-peers format lint clean distclean; do
  check "make $target" grep -q "^$target:" "$tmp/targets"
done
# makes REGEX ARGUMENT…: checks that make would run a command that matches. The command is printed instead of run.
makes() {
  # shellcheck disable=SC2016 # for the shell of make
  make -C "$repository" -o deps -o runner PART='echo $$KERNEL_SRC $$SERIES $$RELEASE' "${@:2}" >"$tmp/out"
  check "make ${*:2}" grep -qE -- "$1" "$tmp/out"
}
makes 'run --kernel debug --jobs 4 .*--repeat 2 Locking\.\*' lab-test KERNEL=debug LABS=4 ARGS='--repeat 2' CASES='Locking.*'
makes 'run .*FailoverStack\.\*' lab-test STACK=pacemaker
makes 'run .*FailoverWatch\.\*' lab-test STACK=watch
makes '^7\.3 none .*kernel-config/build\.sh' kernel KERNEL_SRC=7.3 SERIES=none
makes '^trixie .*images/build\.sh stack' image IMAGE=stack RELEASE=trixie
summary

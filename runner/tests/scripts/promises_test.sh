#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that the cases, stored files, commands and variables of the releases in runner/testdata/releases still work.
# Usage: promises_test.sh              needs no VM; run `ninja -C build/runner releases` first
#        promises_test.sh ARGUMENT…    boots nodes: runs `o2lab run ARGUMENT…` with the cases of each release. For a release with recorded
#                                      runs, also resumes one, and runs the cases $KNOWN (default: Bug.AppendLost) on stock@none with that
#                                      release's known failures.
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=runner/tests/lib/release_lib.sh
source "$(dirname "$0")/../lib/release_lib.sh"
trap 'kill_lab_processes; rm -rf "$tmp" "$rt"' EXIT
unset GTEST_TOTAL_SHARDS GTEST_SHARD_INDEX MAKEFLAGS KERNEL KERNEL_SRC SERIES STACK CASES ARGS LABS O2LAB_CI

values() { jq -c 'tostream | select(length == 2 and .[1] != {} and .[1] != [])' "$1" | sort; }
keys() { jq -c 'paths | map(if type == "number" then 0 else . end)' "$@" | sort -u; }
# check_json_keeps values|keys WHAT OLD NEW: checks that the JSON file NEW has all values or all keys of OLD.
check_json_keeps() {
  local old missing
  old=$("$1" "$3")
  missing=$(comm -23 - <("$1" "$4") <<<"$old")
  if [[ -n $old && -z $missing ]]; then ok "$release: $2 keeps its $1"; else not_ok "$release: $2 keeps its $1" "$(head -n 5 <<<"$missing")"; fi
}
# check_matches_recording NAME ARGUMENT…: runs o2lab, and checks its exit code and JSON keys against those recorded in printed/NAME.
check_matches_recording() {
  local code=0
  lab "${@:2}" >"$tmp/json" 2>"$tmp/err" </dev/null || code=$?
  check "$release: o2lab ${*:2}: exit code" test "$code" = "$(<"printed/$1.exit")"
  check_json_keeps keys "o2lab ${*:2}" "printed/$1" "$tmp/json"
}

stored_files() {
  local old=$tmp/$release
  cp "$old/history.db" "$tmp/before.db"
  check_o2lab 0 'Fencing\.TwoNodeSplit' history --results "$old"
  check "$release: reading its history does not modify the database" cmp "$old/history.db" "$tmp/before.db"
  mkdir "$old/anew"
  lab history --results "$old/anew" --import "$old/run" >"$tmp/out"
  check "$release: its history matches a fresh import of its run" \
    diff <(lab history --json --results "$old" '*') <(lab history --json --results "$old/anew" '*')
  values "$old/run/results.json" >"$tmp/values"
  check_o2lab 1 '3 failed' report "$old/run"
  check "$release: a new report keeps every value of its run" test -z "$(values "$old/run/results.json" | comm -13 - "$tmp/values")"
  check_o2lab 0 . compare "$old/run" "$old/run" --results "$old"
  check_o2lab 0 '--repeat 3' repro "$old/bundle.tar.zst" --repeat 3
}

# Checks that the release's scripts, bug.toml files and C++ cases load, and that its case names still exist in the current tree.
recorded_cases() {
  install -D -m 644 runs/history.db results/history.db # for the key last_seconds
  check_matches_recording list.json list --json
  rm -r results
  check "$release: no script is left out" test ! -s "$tmp/err"
  check "$release: each case keeps its nodes, selection and part" \
    test -z "$(comm -23 <(case_settings printed/list.json) <(case_settings "$tmp/json"))"
  check "$release: all its case names still exist" test -z "$(comm -23 <(jq -r '.[].name' printed/list.json | sort) \
    <(O2LAB=$today O2LAB_ROOT=$repository lab list --json | jq -r '.[].name' | sort))"
  check_o2lab 0 '^append-lost$' repro
  check "$release: each bug.toml is read" diff <(grep -v '^ ' "$tmp/out" | sort) <(printf '%s\n' cases/bugs/*/bug.toml | cut -d/ -f3 | sort)
}
case_settings() { jq -c '.[] | {name, nodes, selection, part}' "$1" | sort; }

recorded_history() {
  cp runs/history.db "$tmp/before.db"
  check_matches_recording history.json history --json --results runs
  check "$release: reading its history does not modify the database" cmp runs/history.db "$tmp/before.db"
  check_matches_recording morning.json morning --night '*' --json --results runs
  check_matches_recording compare.json compare runs/passed runs/rate --json --results runs
  check_o2lab 0 '^Nothing new' morning --night runs/passed --results runs
  lab doctor --json >"$tmp/json" || true # the exit code depends on the host
  check_json_keeps keys 'o2lab doctor --json' printed/doctor.json "$tmp/json"
}

# Checks that each command gives a finished run its original exit code. --resume also reads the release's expected.toml.
recorded_runs() {
  local run code file
  cp -a runs before
  for run in passed filtered no-skips rate known failed; do
    code=$(<"printed/$run.exit")
    add_empty_builds . "runs/$run"
    # A run on stock@none would build that kernel first.
    [[ $run == known ]] || check_o2lab "$code" 'nothing is left to run' run --resume "runs/$run"
    check_o2lab "$code" ' passed, ' report "runs/$run"
    for file in run.json results.json; do check_json_keeps values "$run/$file" "before/$run/$file" "runs/$run/$file"; done
    check_o2lab "$code" ' passed, ' merge "runs/$run" --results merged
    check_json_keeps keys "$run: verdict.json, timing.json" <(cat "before/$run"/cases/*/{verdict,timing}.json) <(cat merged/latest/cases/*/{verdict,timing}.json)
  done
  for run in interrupted killed; do check_o2lab 1 '^1 passed, ' merge "runs/$run" --results merged; done
  [[ -e printed/bisect.exit ]] || return 0
  # The key is a hash over the patches of the series, which change. o2lab compares the key only after it has parsed the whole
  # file.
  jq '.asked.key = "other" | .asked.series = ""' before/bisect/bisect.json >runs/bisect/bisect.json
  check_o2lab 2 'cannot be resumed, because the patches of' bisect --resume runs/bisect --results merged
}

recorded_night() {
  add_empty_builds . runs/interrupted # recorded right after the night
  check_o2lab 0 '^shard 1: 1 cases' plan --shards 2 --out "$tmp/plan.json" Backends.SecondOneRegisters HeartbeatMode.RefusesEveryOtherWord
  check_json_keeps keys plan.json night/plan.json "$tmp/plan.json"
  check "$release: its plan is still valid" lab plan --check night/plan.json
  check "$release: its shard has nothing left to run" env "${env_of_lab[@]}" O2LAB="$O2LAB" "$repository/lab/nightly/night.sh" shard night 0
  check_script "$(<printed/night.exit)" '^4 passed, 0 failed' "$repository/lab/nightly/night.sh" merge night merged
  check_json_keeps keys 'results.json of its nightly run' night/merged/latest/results.json merged/latest/results.json
  check_o2lab 0 '^4 passed, 0 failed' report night/merged/latest
}

recorded_nightly_directory() {
  [[ -e printed/nightly.exit ]] || return 0
  # The sentence is written again from the history, in the words of the manual.
  jq '.configurations.main.comparison |= (gsub("stock"; "patched") | sub("failing as expected"; "known failure"))' nights/matrix.json >"$tmp/matrix.json"
  check_script "$(<printed/nightly.exit)" '^main +0 +0 +1 +1 ' "$repository/lab/nightly/o2lab-nightly" report --dir nights --table nightly.table
  check_json_keeps values matrix.json "$tmp/matrix.json" nights/matrix.json
  check_o2lab 0 'Bug\.UnlinkKeepsCtime' history --results nights/history/main
}

recorded_costs() {
  check_o2lab 0 '^1 passed, ' report runs/costs
  check_json_keeps values costs/results.json before/costs/results.json runs/costs/results.json
  check_o2lab 0 'Cost\.SmallFiles' history --results runs
}

recorded_fuzz_run() {
  local folders=(runs/fuzz/findings/*)
  [[ -e printed/fuzz.exit ]] || return 0
  check_o2lab "$(<printed/fuzz.exit)" " $(<printed/fuzz.exit) failed" report runs/fuzz
  check_json_keeps values fuzz/results.json before/fuzz/results.json runs/fuzz/results.json
  [[ $(<printed/fuzz.exit) == 1 ]] || return 0
  cp -r "${folders[@]}" cases/bugs
  check_o2lab 0 "^${folders[0]##*/}\$" repro
}

recorded_bundle() {
  # repro.sh asks for the packages of the Debian release on which it was recorded.
  mkdir bin
  printf '#!/bin/sh\nprintf installed\n' | install /dev/fd/0 bin/dpkg-query
  tar -caf bundle.tar.zst bundle
  PATH=$PWD/bin:$PATH check_o2lab 0 '^repro .* --repeat 3' repro bundle.tar.zst --repeat 3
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
  check_o2lab 0 '^3 passed, 0 failed, 0 skipped' run --resume runs/interrupted
  check_o2lab 0 '^3 passed, 0 failed, 0 skipped' merge runs/interrupted --results merged
  read -ra known <<<"${KNOWN:-Bug.AppendLost}"
  check_o2lab 0 "^0 passed, 0 failed, 0 skipped, ${#known[@]} failed as expected" run --kernel stock@none --results runs "${known[@]}"
  check_json_keeps keys progress.jsonl runs/passed/progress.jsonl <(cat "$journal" runs/latest/progress.jsonl)
}

# in_release_checkout COMMAND…: runs the command with the release's scripts, bugs and topologies, and with an o2lab that contains the
# release's C++ cases.
in_release_checkout() {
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
    O2LAB=$with_its_cases check_o2lab 0 ' 0 failed' run --expected "$data/corrected.toml" --results "$tmp/results" --bundles 0 "$@"
    [[ ! -d $tmp/$release/runs ]] || in_release_checkout recorded_on_nodes
    continue
  fi
  O2LAB=$with_its_cases check_o2lab 0 '^Heartbeat\.EveryNodeSeesEveryOther' list
  for file in "$tmp/$release"/lab/{,topologies/}*.toml; do
    if grep -sqF '[cluster]' "$file"; then check_o2lab 3 'not built' run --topology "$file"; fi
  done
  if [[ -d $tmp/$release/runs ]]; then
    add_empty_builds "$tmp/$release"
    for part in recorded_{cases,history,runs,night}; do in_release_checkout "$part"; done
    [[ $release != be58cc3 ]] || continue
    for part in recorded_{nightly_directory,costs,fuzz_run,bundle}; do in_release_checkout "$part"; done
  else
    stored_files
  fi
done
if (($#)); then
  summary
  exit
fi

while read -r command options; do
  lab help "$command" --all >"$tmp/help"
  missing=
  for option in $options; do
    if grep -qE -- "^ +(-[-a-zA-Z]+, *)*$option([ ,]|$)" "$tmp/help"; then continue; fi
    # The help does not list the earlier spellings of an option.
    error=$(O2LAB_PARSE_ONLY=1 lab "$command" "$option" 2>&1) || true
    grep -qF "{\"${command/smoke/run}\", \"$option\"," "$repository/runner/src/cli/old_spellings.cc" && [[ $error != *'unknown option'* ]] || missing+=" $option"
  done
  check "o2lab $command has its options" test -z "$missing"
done < <(grep -v '^#' "$data/options")

release=manuals
one=Failover.KilledTwiceInARow
check_o2lab 3 'not built' run 'Fencing.*' --jobs 2 --fresh
check_o2lab 3 'not built' run "$one" --repeat 20 --keep --no-faults --naive-disk
check_o2lab 3 'not built' run --selection nightly --kernel debug
check_o2lab 3 'not built' run "$one" --until-confident 0.95 --rate 0.05
check_o2lab 3 'not built' up three-node --mode user --ready o2cb
check_o2lab 3 'not built' up stack-three-node --ready managed
check_o2lab 2 'no lab runs' exec all -- true
check_o2lab 0 '^\[\]$' status --json
check_o2lab 0 'case\.cc' new-bug name-lost-after-read-error

make -C "$repository" -p help >"$tmp/targets"
for target in deps kernel image runner test lab-test smoke night-builds lab-nightly judge-test morning-test try-test hosts-test package packages posting \
  servers bench bench-peers format lint clean distclean all sanitizer-test ci-build ci-shard ci-report reproducer-test debug-test kvm-test \
  container-test check-fixes bug-list browser debugger help-all unit release-check rebase; do
  check "make $target" grep -q "^$target:" "$tmp/targets"
done
for script in lab/{install-packages,choose-cases,record-times}.sh runner/tests/{browser,docs,planted,promises,robust}_test.sh \
  runner/tests/{docs_examples,first_run_bench,fuzz_benchmark,include_order,large_run_bench,record_release,same_output}.sh; do
  check "$script exists" test -x "$repository/$script"
done
check_script 0 '^fence-late$' "$repository/runner/tests/planted_test.sh" --list
# check_make_runs REGEX ARGUMENT…: checks that make would run a command that matches. The command is printed instead of run.
check_make_runs() {
  # shellcheck disable=SC2016 # for the shell of make
  make -C "$repository" -o deps -o minimal PART='echo $$KERNEL_SRC $$SERIES $$RELEASE' "${@:2}" >"$tmp/out"
  check "make ${*:2}" grep -qE -- "$1" "$tmp/out"
}
check_make_runs 'run --kernel debug --jobs 4 .*--repeat 2 Locking\.\*' lab-test KERNEL=debug LABS=4 ARGS='--repeat 2' CASES='Locking.*'
check_make_runs 'run .*FailoverStack\.\*' lab-test STACK=pacemaker
check_make_runs 'run --kernel lab --jobs auto --selection smoke$' smoke KERNEL=lab
check_make_runs 'run .*FailoverWatch\.\*' lab-test STACK=watch
check_make_runs '^7\.3 none .*kernel-config/build\.sh' kernel KERNEL_SRC=7.3 SERIES=none
check_make_runs '^trixie .*images/build\.sh stack' image IMAGE=stack RELEASE=trixie
summary

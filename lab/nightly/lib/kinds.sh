# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The kinds of configurations. list_KIND prints a line "item NAME" for each item, and run_KIND runs the items that are due.

set_run_options() {
  run_options=(--kernel "$kernel" --jobs "$jobs" "${options[@]}" "${run_arguments[@]}")
  [[ " ${run_options[*]}" == *' --selection'* ]] || run_options+=(--selection all)
  # The night names each case only to schedule it.
  [[ " ${run_options[*]}" =~ \ --(known-bugs|expected) ]] || run_options+=(--known-bugs excuse)
}

list_cases() {
  local run_options
  set_run_options
  O2LAB_ROOT=$repository "$O2LAB" run --gtest_list_tests "${run_options[@]}" |
    awk '/^[^ ]+\.$/ { suite = $1 } /^  / { print "item " suite $1 }'
}

is_run_finished() { tail -n 1 "$1/progress.jsonl" | grep -q '^{"ended"'; }

# Prints the journals of this shard's runs that o2lab has not refused to resume.
list_resumable_runs() {
  local journal
  for journal in "$out"/[0-9]*/progress.jsonl; do [[ -e ${journal%/*}/not-resumable ]] || echo "${journal%/*}"; done
}

has_unfinished_run() {
  local run
  while IFS= read -r run; do is_run_finished "$run" || return 0; done < <(list_resumable_runs)
  return 1
}

# check_run_code: the codes 0, 1 and 4 of o2lab are results. Returns 1 if the configuration cannot go on.
check_run_code() {
  case $code in 0 | 1 | 4) return 0 ;; esac
  has_time || return 1
  record_problem "$out/problem" $((code == 2 ? 2 : 3)) "o2lab stopped with exit code $code; its results so far are kept"
  return 1
}

# resume_run DIR: continues a run if it was cut short, or if all its remaining cases are due. This keeps the results of a
# configuration in one report, and lets o2lab give up a case that crashes the host again and again.
resume_run() {
  local left
  mapfile -t left < <(jq -rnR -L "$here/lib" 'include "journal"; remaining_cases' "$1/progress.jsonl")
  if is_run_finished "$1"; then
    select_due_items
    if ((${#left[@]} == 0)) || printf '%s\n' "${left[@]}" | grep -qvxFf <(printf '%s\n' "${due[@]}"); then return 0; fi
  fi
  run_o2lab_with_budget --resume "$1"
  if ((code == 2)); then touch "$1/not-resumable" && code=0; else mark_attempted "${left[@]}"; fi
}

# Prints the runs of this configuration in other nights, relative to $out. o2lab chooses the accelerator of a case, and estimates
# the remaining time, from their durations.
list_earlier_runs() {
  local journal
  for journal in "$nights"/[0-9]*/"$name"/shard-*/[0-9]*/progress.jsonl; do
    if [[ $journal != "$night"/* ]]; then dirname "../../../${journal#"$nights"/}"; fi
  done
}

run_cases() {
  local run runs run_options
  # With its configuration's history, the HTML report of a run shows earlier nights. Shards on several hosts must not share an
  # SQLite file; the report imports their runs.
  mkdir -p "$nights/history/$name"
  if ((shard_count == 1)); then ln -sfn "../../../history/$name/history.db" "$out/history.db"; fi
  list_earlier_runs >"$out/earlier-runs"
  mapfile -t runs < <(list_resumable_runs)
  for run in "${runs[@]}"; do
    has_time || return 0
    code=0
    resume_run "$run"
    check_run_code || return 0
  done
  set_run_options
  while has_time; do
    select_due_items
    ((${#due[@]})) || break
    mark_attempted "${due[@]}"
    run_o2lab_with_budget "${run_options[@]}" --results "$out" "${due[@]}"
    check_run_code || return 0
  done
}

# run_each_item FUNCTION: calls FUNCTION ITEM for one due item after another, with its output in a log. FUNCTION sets code as
# o2lab does, and may set skip_reason.
run_each_item() {
  local item began result skip_reason log reason
  while has_time; do
    select_due_items
    ((${#due[@]})) || break
    item=${due[0]} began=$EPOCHSECONDS skip_reason='' log=$out/${due[0]}.log
    mark_attempted "$item"
    rm -rf "${out:?}/$item"
    "$1" "$item" >"$log" 2>&1
    reason=$({ grep '^not ok' "$log" || cat "$log"; } | tail -n 1)
    if [[ -n $skip_reason ]]; then
      result=skip reason=$skip_reason
    elif ((code == 0)) && grep -qF '"interrupted: the time budget is used up"' /dev/null "$out/$item"/*/progress.jsonl; then
      # The tests of a suite that passed before the deadline give the exit code 0.
      result=interrupted
    elif ((code == 0)); then
      result=pass reason=''
    elif ! has_time; then
      result=interrupted
    elif ((code == 1)); then
      result=fail
    else
      result=error
    fi
    echo "$name: $item: $result${reason:+: $reason}"
    jq -cn --arg item "$item" --arg result "$result" --arg reason "$reason" --arg link "${log#"$nights"/}" \
      --argjson began "$began" --argjson seconds $((EPOCHSECONDS - began)) \
      '{$item, $result, $reason, $link, $seconds, time: ($began | todate)}' >>"$out/results.jsonl"
  done
}

list_bugs() {
  local file
  for file in "$repository"/cases/bugs/*/bug.toml; do echo "item $(basename "${file%/*}")"; done
}

# `o2lab repro` finds a bug with a probability of 99 %, so among dozens of bugs one would often be missed by chance.
run_one_bug() {
  run_o2lab repro "$1" --both "${options[@]}" --results "$out/$1"
  if ((code == 1)) && has_time; then run_o2lab repro "$1" --both "${options[@]}" --results "$out/$1"; fi
}

run_bugs() { run_each_item run_one_bug; }

list_planted() { "$repository/runner/tests/nodes/planted_test.sh" --list | sed 's/^/item /'; }

run_one_planted_defect() {
  if command -v chromium >/dev/null; then run_script "$root/runner/tests/nodes/planted_test.sh" "$1"; else skip_reason='needs chromium'; fi
}

run_planted() { run_each_item run_one_planted_defect; }

list_tools() {
  "$repository/lab/make/ctest.sh" --list | jq -r 'select(.labels == ["nightly"] and .name != "planted-defects") | "item \(.name)"'
}

run_one_tool_test() {
  local test_command
  mapfile -t test_command < <("$repository/lab/make/ctest.sh" --list | jq -r --arg name "$1" 'select(.name == $name).command[]')
  if ((${#test_command[@]} == 0)); then
    echo "runner/tests/CMakeLists.txt has no test $1"
    code=3
    return
  fi
  # The tests would take the settings of the night for their own.
  run_script env -C "$root" --unset={MAKEFLAGS,MAKEOVERRIDES,KERNEL,CASES,PATTERNS,ARGS,LABS,LEGS,BUDGET} O2LAB_TEST_KERNEL="$kernel" \
    "${test_command[@]}"
  case $code in
    77) skip_reason=$(tail -n 1 "$log") ;;
    2) code=1 ;; # make exits with 2 for any failure
  esac
}

run_tools() { run_each_item run_one_tool_test; }

list_suites() { printf 'item %s\n' pjdfstest ocfs2-test xfstests fsx; }

# The commands are those of lab/docs/external-suites.md.
run_one_suite() {
  local scripts=$repository/cases/suites suite=${1/#fsx/xfstests} suite_command expected=()
  if [[ ! -d ${SUITES:-/nonexistent}/$suite ]]; then
    skip_reason="needs the built suite in \$SUITES/$suite"
    return
  fi
  if [[ $1 == fsx ]]; then
    XFSTESTS=$SUITES/$suite run_o2lab_with_budget --kernel "$kernel" "${options[@]}" "${run_arguments[@]}" --results "$out/$1" \
      "$scripts/fsx.sh"
    return
  fi
  # shellcheck disable=SC2016 # expanded on the nodes
  case $1 in
    pjdfstest) suite_command='in-turn pjdfstest; tests=$PWD/tests; cd $O2LAB_MOUNT; prove -fr $tests' ;;
    ocfs2-test) suite_command="ROUNDS=1000; $(<"$scripts/ocfs2-test.sh")" ;;
    xfstests) suite_command="TESTS='-g clone -g attr -g acl -g exportfs'; $(<"$scripts/xfstests.sh")" ;;
  esac
  if [[ -e $scripts/$1.toml ]]; then expected=(--expected "$scripts/$1.toml"); fi
  run_o2lab_with_budget --suite "$SUITES/$1" --kernel "$kernel" --timeout 14400 "${expected[@]}" "${options[@]}" \
    "${run_arguments[@]}" --results "$out/$1" -- "$suite_command"
}

run_suites() { run_each_item run_one_suite; }

list_manual() { "$repository/runner/tests/nodes/docs_examples.sh" --list | sed 's/^/item /'; }

run_examples_of_one_page() { run_script "$repository/runner/tests/nodes/docs_examples.sh" "$1" "$out/$1"; }

run_manual() { run_each_item run_examples_of_one_page; }

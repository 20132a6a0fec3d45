# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# Tests of `make check-fixes`, with the fakes of testdata/ for the build and for o2lab. Sourced by test.sh.

new_checked_repo() { # NAME
  new_repo "$1"
  cp -r "$here/check-fixes" "$repo/kernel-config/"
  cp "$here/testdata/fake_checked_build.sh" "$repo/kernel-config/build.sh"
  mkdir -p "$repo/build" "$repo/kernel-config/fixes"
  cp "$here/testdata/fake_o2lab.sh" "$repo/build/o2lab"
  sed -i '/^#/!d' "$repo"/kernel-config/check-fixes/{passed,reviews}
  touch "$repo"/{outcomes,dropped,calls}
}

add_bug() { # NUMBER [RATE [LINE_OF_BOTH_KERNELS]]
  mkdir -p "$repo/cases/bugs/b$1"
  printf '%s\n' "title = \"\\\"b$1\\\" # 1\"" "case = 'Bug.b$1' # a comment" 'kernels = ["lab", "stock"]' \
    'source = []' 'symptom.verdict = "why"' '[bad]' 'without = [' "  \"$1\"," ']' \
    "${3:-}" '[good]' "${3:-}" '[expect]' 'one_run = "2 min"' "rate = ${2:-1.0}" >"$repo/cases/bugs/b$1/bug.toml"
}

add_reviewed_fixes_with_bugs() { # NUMBER...
  local number
  for number; do
    add_fix "$number-a.patch" $((10#$number))
    add_bug "$number"
  done
  review_fixes "$@"
}

review_fixes() { "$repo/kernel-config/check-fixes/review.sh" 'Ann: no findings' "$@" >/dev/null; }

check_fixes() { # ARGUMENT...
  code=0
  : >"$repo/calls"
  out=$(env -u RESULTS -u O2LAB "$repo/kernel-config/check-fixes/check.sh" "$@" 2>&1 </dev/null | tr -s ' ') || code=$?
}

set_outcomes() { printf '%s\n' "$@" >"$repo/outcomes"; }

expect_recorded() { expect_same 'the record' "$(awk '!/^#/ { print $1, $3 }' "$repo/kernel-config/check-fixes/passed" | xargs)" "$1"; }

expect_calls() { expect_same 'the calls of o2lab' "$(<"$repo/calls")" "$(printf '%s\n' "$@")"; }

test_check_fixes_batches_and_records() {
  new_checked_repo check_fixes_batches
  add_reviewed_fixes_with_bugs 01 02
  set_outcomes 'b02 unpatched 6.12 clean'
  check_fixes
  expect_code 0
  expect_output '01 b01 3/3 > 0/3 1/1* > 0/3 yes pass'
  expect_output '02 b02 1/1* > 0/3 0/3 > 0/3 yes pass'
  expect_calls 'run stock 6.12 x3 Bug.b01 Bug.b02' 'run debian 6.12 x3 Bug.b01 Bug.b02' 'run stock-6.1 6.1 x3 Bug.b01 Bug.b02' \
    'run debian-6.1 6.1 x3 Bug.b01 Bug.b02' 'repro stock 6.12 x1 b01' 'repro stock 6.1 x1 b02'
  expect_recorded '01 passed 02 passed'
  check_fixes
  expect_output 'no fix is new or changed'

  # A changed fix loses its review and runs again, and the other fix does not.
  sed -i 's/ fixed$/ better/' "$repo/kernel-config/fixes/01-a.patch"
  check_fixes 01 02
  expect_code 1
  expect_output '01: has no review of diff'
  expect_output '1 of 2 fixes have passed; not passed: 01'
  expect_same 'runs of the changed fix and the other one' \
    "$(for word in b01 b02; do grep -c "$word" "$repo/calls" || true; done | xargs)" '5 0'
  review_fixes 01
  check_fixes
  expect_code 0
  expect_calls
  expect_recorded '01 passed 02 passed'
}

test_check_fixes_needs_clean_runs_with_the_fix() {
  new_checked_repo check_fixes_with
  add_reviewed_fixes_with_bugs 01 02 03 04 05 06 07 08
  set_outcomes 'b01 with 6.1 symptom' 'b02 with 6.1 failed' 'b03 with 6.1 skip' 'b04 with 6.1 error' 'b05 with 6.1 retried' \
    'b06 with 6.1 elsewhere' 'b07 with 6.1 absent'
  echo '6.1 08' >"$repo/dropped"
  check_fixes --quick
  expect_code 1
  expect_output '01: b01 fails with the fix on 6.1: why (results/check-fixes/00003/log)'
  expect_output '02: b02 fails with the fix on 6.1'
  expect_output '03: b03 has 0 of 1 clean runs with the fix on 6.1: skip: why'
  expect_output '04: b04 has 0 of 1 clean runs with the fix on 6.1: error: why'
  expect_output '05: b05 has 0 of 1 clean runs with the fix on 6.1: passed only after a failed attempt'
  expect_output '06: b06 has 0 of 1 clean runs with the fix on 6.1: the case ran on another kernel'
  expect_output '07: b07 has 0 of 1 clean runs with the fix on 6.1: not run'
  expect_output '08: b08 has 0 of 1 clean runs with the fix on 6.1: fix 08 was not applied to the kernel'
  expect_recorded ''

  # Trials without a verdict are repeated. A failure stays until it is discarded.
  set_outcomes
  : >"$repo/dropped"
  check_fixes --quick
  expect_calls 'run stock-6.1 6.1 x1 Bug.b03 Bug.b04 Bug.b05 Bug.b06 Bug.b07 Bug.b08'
  expect_output '6 of 8 fixes have passed; not passed: 01 02'
  check_fixes --quick --again 02
  expect_code 0
  check_fixes --quick --no-run
  expect_output '0 of 1 fixes have passed; not passed: 01'
}

test_check_fixes_needs_the_symptom_without_the_fix() {
  new_checked_repo check_fixes_without
  add_reviewed_fixes_with_bugs 01 02 03 04 05 06
  set_outcomes 'b01 without * clean' 'b02 without * failed' 'b03 without * error' 'b04 without * not-omitted' \
    'b05 unpatched 6.1 failed' 'b05 without 6.1 failed' 'b06 unpatched * skip'
  check_fixes
  expect_output '01: b01 does not reproduce on the kernel that lacks only this fix'
  expect_output '02: b02 has not reproduced on the kernel that lacks only this fix: not the symptom of the bug'
  expect_output '03: b03 has not reproduced on the kernel that lacks only this fix: no run had a verdict'
  expect_output '04: b04 has not reproduced on the kernel that lacks only this fix: the kernel had fix 04'
  expect_output '05: b05 has no result without the fix on 6.1'
  expect_output '06 b06 1/1* > 0/3 1/1* > 0/3 yes pass'
  expect_recorded '06 passed'
  # The unpatched kernel does not count against better evidence.
  check_fixes --quick --no-run 01
  expect_code 1
}

test_check_fixes_quick() {
  new_checked_repo check_fixes_quick
  add_reviewed_fixes_with_bugs 01 02 03 04
  sed -i s/Bug.b04/Bug.b03/ "$repo/cases/bugs/b04/bug.toml"
  set_outcomes 'b02 unpatched * failed' 'b02 without * clean'
  check_fixes --quick
  expect_recorded '01 passed-quick 03 passed-quick 04 passed-quick'
  expect_same 'the runs on other kernels' "$(grep -v Bug "$repo/calls" | cut -d' ' -f3- | paste -sd,)" \
    '6.12 x1 b02,6.1 x1 b02,6.12 x1 b03,6.12 x1 b04'
  check_fixes 01
  expect_calls 'run stock 6.12 x2 Bug.b01' 'run stock-6.1 6.1 x2 Bug.b01' 'run debian-6.1 6.1 x3 Bug.b01' 'repro stock 6.12 x1 b01'
  check_fixes --quick 01
  expect_recorded '01 passed 03 passed-quick 04 passed-quick'
}

test_check_fixes_believes_the_observed_rate() {
  new_checked_repo check_fixes_rate
  add_reviewed_fixes_with_bugs 01
  set_outcomes 'b01 without * rare'
  check_fixes
  expect_output '01 b01 3/3 > 0/12 1/3* > 0/12 yes pass'
}

test_check_fixes_rejects_bugs_that_prove_nothing() {
  new_checked_repo check_fixes_setup
  add_reviewed_fixes_with_bugs 01 02 03 04 05 06 07 08 09
  sed -i 's/^02.*/& needs=01/' "$repo/kernel-config/fixes/series"
  sed -i 's/^  "03",/& "04"/' "$repo/cases/bugs/b03/bug.toml"
  sed -i '/^.good/a patches = ["real-fix.patch"]' "$repo/cases/bugs/b05/bug.toml"
  sed -i '/^.bad/a series_end = "fixes"' "$repo/cases/bugs/b06/bug.toml"
  sed -i 's/^kernels.*/kernels = ["debug"]/' "$repo/cases/bugs/b08/bug.toml"
  add_bug 09 1.0 'series_end = "fixes"'
  check_fixes --quick 01 03 05 06 08
  expect_output '01 cannot pass: b01 keeps fixes that need an omitted fix: add "02" to without'
  expect_output '03: b03 omits the unrelated fixes 03 04: add needs='
  expect_output '05: b05 has a [bad] and a [good] kernel that also differ in patches'
  expect_output '06: b06 has a [bad] and a [good] kernel that also differ in series_end'
  expect_output '08: b08 needs the flavour debug, which means compiling a whole kernel'
  expect_calls
  expect_recorded ''
  check_fixes --quick --whole-kernels 08 09
  expect_output 'b08 on 6.1: 2 module builds, after a whole kernel of the flavour debug'
  expect_calls 'repro debug 6.12 x1 b08' 'repro debug 6.1 x1 b08' 'repro stock 6.12 x1 b09' 'repro stock 6.1 x1 b09'
}

test_check_fixes_runs_only_what_it_has_planned() {
  new_checked_repo check_fixes_plan
  add_reviewed_fixes_with_bugs 01 02
  sed -i 's/^02.*/& needs=01 since=6.12/' "$repo/kernel-config/fixes/series"
  review_fixes 02
  echo 'CASE(Bug, b02) {}' >"$repo/cases/outside.cc"
  check_fixes --quick --plan
  expect_code 0
  expect_output $'patched: 2 runs of 2 bugs, 4 min\n debian: 2 runs of 2 bugs, 4 min\n stock-6.1: 1 runs of 1 bugs, 2 min'
  expect_output 'slow: b01 (120 s), b02 (120 s)'
  expect_calls
  check_fixes --quick
  expect_calls 'run stock 6.12 x1 Bug.b01 Bug.b02' 'run debian 6.12 x1 Bug.b01 Bug.b02' 'run stock-6.1 6.1 x1 Bug.b01'
  check_fixes --quick --repeat 1 01 02
  expect_calls 'run debian-6.1 6.1 x1 Bug.b01'
  sed -i 's/ fixed$/ better/' "$repo/kernel-config/fixes/01-a.patch"
  check_fixes --quick 01 02
  expect_same 'the runs of the fix that needs the changed one' "$(grep -c b02 "$repo/calls")" 0
  echo '// weaker' >>"$repo/cases/outside.cc"
  check_fixes --quick 01 02
  expect_calls 'run stock 6.12 x1 Bug.b02' 'run debian 6.12 x1 Bug.b02'
}

test_check_fixes_explains_runs_without_a_verdict() {
  new_checked_repo check_fixes_no_verdict
  add_reviewed_fixes_with_bugs 01 02
  set_outcomes 'b01 with * still-expected' 'b02 unpatched * failed' 'b02 without * no-build'
  check_fixes --quick
  expect_output 'on 6.1: remove the entry of this case from cases/expected.toml'
  expect_output 'that lacks only this fix: o2lab: 02-a.patch does not apply'
  set_outcomes 'b02 unpatched * failed'
  check_fixes --quick
  expect_code 0
}

test_check_fixes_finds_the_bugs_of_a_fix() {
  new_checked_repo check_fixes_bugs
  add_fix 01-preparatory.patch 1
  add_fix 02-a.patch 2 'needs=01 since=6.12'
  add_fix 03-no-bug.patch 3 needs=02
  add_fix 04-old.patch 4
  add_fix 05-rare.patch 5
  mkdir "$repo/kernel-config/fixes/6.1"
  mv "$repo/kernel-config/fixes/04-old.patch" "$repo/kernel-config/fixes/6.1/"
  add_bug 02
  sed -i 's/^  "02",/& "03"/' "$repo/cases/bugs/b02/bug.toml"
  add_bug 04 1.0 'patches = ["delay.patch"]'
  add_bug 05 0.5
  review_fixes 01 02 03 04 05
  check_fixes --quick
  expect_output '01 (b02) - 1/1 > 0/1 yes FAIL'
  expect_output '01: has no bug that runs on 6.1'
  expect_output '03: has no bug: add a folder'
  expect_output '04 b04 1/1* > 0/1 - yes pass'
  expect_output '05 b05 ? > 0/7 7/7 > 0/7 yes pass'
  expect_same 'the runs for the fix of 6.1' "$(grep b04 "$repo/calls" | paste -sd,)" \
    'repro stock 6.1 x1 b04'
  sed -i 's/^01.*/& since=6.12/' "$repo/kernel-config/fixes/series"
  sed -i 's/ fixed$/ better/' "$repo/kernel-config/fixes/01-preparatory.patch"
  review_fixes 01
  check_fixes --quick 01
  expect_code 0
  expect_same 'the runs after a change of the preparatory fix' "$(grep -c b02 "$repo/calls")" 2
}

test_check_fixes_continues_after_a_signal() {
  new_checked_repo check_fixes_signal
  add_reviewed_fixes_with_bugs 01 02
  local signal pid child
  set_outcomes 'b02 with * hang'
  mkfifo "$repo/hanging"
  for signal in KILL TERM; do
    env -u RESULTS -u O2LAB "$repo/kernel-config/check-fixes/check.sh" >"$repo/log" 2>&1 &
    pid=$!
    read -rt 60 child <>"$repo/hanging"
    check_fixes
    expect_output 'another check is running'
    kill "-$signal" "$pid"
    code=0
    wait "$pid" 2>/dev/null || code=$?
    if [[ $signal == KILL ]]; then kill "$child"; fi
  done
  expect_code 143
  if kill "$child" 2>/dev/null; then fail_check 'o2lab is still running'; fi
  set_outcomes
  check_fixes
  expect_code 0
  expect_same 'the first run' "$(head -n1 "$repo/calls")" 'run stock 6.12 x3 Bug.b02'
}

test_check_fixes_reports_errors() {
  new_checked_repo check_fixes_errors
  add_reviewed_fixes_with_bugs 01
  local arguments
  for arguments in 1 '--repeat 0' --jobs --what '--again --no-run'; do
    # shellcheck disable=SC2086  # a list
    check_fixes $arguments
    expect_code 2
  done
  if review_fixes 02 2>/dev/null || "$repo/kernel-config/check-fixes/review.sh" 01 01 2>/dev/null; then fail_check 'review.sh accepts bad input'; fi
  set_outcomes 'run * * refuse'
  check_fixes
  expect_code 3
  expect_output 'o2lab started no case: o2lab: no space'
  set_outcomes 'run with 6.1 rebuilt'
  check_fixes --quick
  expect_output 'on 6.1: the case ran on another kernel'
  touch "$repo/broken"
  check_fixes
  expect_code 3
  expect_output 'cannot build the kernel patched: kernel: error: compiling failed'
  echo '<<<<<<< HEAD' >>"$repo/kernel-config/check-fixes/passed"
  check_fixes
  expect_code 2
}

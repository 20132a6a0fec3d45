#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make lab-test` and `make smoke`: builds the additional kernels and images that the cases need, and runs the cases. In this
# project's own CI (O2LAB_CI, set by .ci/run), all standard cases run, and the tests of the lab itself follow.
# Usage: lab-test.sh lab-test|smoke KERNEL STACK FS LABS PATTERN_COUNT [ARGUMENT of `o2lab run`…]
# The Makefile describes KERNEL, STACK, FS and LABS. PATTERN_COUNT is the number of case patterns that the user has set in CASES.
set -euo pipefail

# shellcheck source=lab/make/lib.sh
source "$(dirname "$0")/lib.sh"
target=$1 kernel=$2 stack=$3 file_system=$4 jobs=$5 pattern_count=$6
shift 6

die() {
  echo "make: $1" >&2
  exit 2
}

# Some cases need the debug kernel for lockdep, and that kernel takes up to 25 minutes to build. It is only kept up to date if it
# exists, and not for another KERNEL_SRC, for which it would be compiled from scratch.
needs_debug_kernel() { [[ $kernel != debug && -z ${KERNEL_SRC:-} && -e build/kernel/debug ]]; }

needs_unpatched_kernel() { [[ -z $stack && $kernel != debian* && ${SERIES:-} != none ]]; }

# may_select FILTER ARGUMENT…: fails if the arguments select no case for which the jq FILTER is true. `o2lab list` refuses most
# options of `o2lab run`, and scripts. Any case may then be selected.
may_select() {
  local cases selection=$target
  if [[ $target == lab-test && -n $stack${O2LAB_CI:-} ]] || ((pattern_count > 0)); then selection=${target/lab-test/all}; fi
  cases=$("$o2lab" list --json --selection "$selection" "${@:2}" 2>/dev/null) || return 0
  jq -e "any($1)" <<<"$cases" >/dev/null
}

is_full_ci_run() { [[ -n ${O2LAB_CI:-} && $target == lab-test && -z $stack && $pattern_count == 0 ]]; }

if needs_debug_kernel && may_select '.kernel == "debug"' "$@"; then build_kernel debug; fi
if needs_unpatched_kernel && may_select .kernels "$@"; then
  O2LAB_MINIMAL=yes build_kernel "${kernel%@*}@none"
elif [[ $kernel != *@* && $(jq -r .source.kind "build/kernel/$kernel@none/build.json" 2>/dev/null) == tree ]]; then
  # This kernel may have been built before the last edit of the tree. Remove its link, so that o2lab skips the cases that need it.
  rm "build/kernel/$kernel@none"
fi

# Only this project's CI has a time limit. A user's run may take any time, for example with ARGS="--repeat 20".
options=() stack_cases=() limit=31536000
if [[ -n ${O2LAB_CI:-} ]]; then limit=3000; fi
case $stack in
  '') ;;
  pacemaker) stack_cases=(--selection all 'FailoverStack.*' 'FailoverStackSbd.*' 'FencingStack.*' 'MountStack.*' 'AgentStack.*') ;;
  watch) stack_cases=(--selection all 'FailoverWatch.*' 'FailoverWatchSbd.*') ;;
  dlm | controld) options=(--selection all --stack "$stack" --fs "$file_system") ;;
  *) die "no such STACK=$stack; there are: pacemaker, watch, dlm, controld" ;;
esac
[[ $target-$stack != smoke-watch ]] || die 'the selection smoke has no cases for STACK=watch: use make lab-test STACK=watch'
[[ $file_system == ocfs2 || $stack == dlm || $stack == controld ]] || die "FS=$file_system needs STACK=dlm"
if [[ $target == smoke ]]; then
  options=(--selection smoke) stack_cases=()
  if [[ -n $stack ]]; then options+=(--stack "$stack" --fs "$file_system"); fi
fi
if ((pattern_count > 0)); then stack_cases=(); fi
if [[ -n $stack ]]; then
  build_stack_image
  limit=10800
fi

if is_full_ci_run; then options+=(--selection standard); fi
# On the default kernel, a skipped case is an error in CI. Other kernels may lack features that some cases need. The cases for the
# debug kernel are left to the nightly run.
if is_full_ci_run && [[ $kernel == stock && -z ${KERNEL_SRC:-}${SERIES:-} ]]; then
  options+=(--no-skips)
  if ! needs_debug_kernel; then
    options+=("--gtest_filter=-$("$o2lab" list --json --selection standard | jq -r 'map(select(.kernel == "debug").name) | join(":")')")
  fi
fi

cases_step=('the cases' "$limit" INT "$o2lab" run --kernel "$kernel" --jobs "$jobs" "${options[@]}" "$@" "${stack_cases[@]}")
is_full_ci_run || exec_step "${cases_step[@]}"

code=0
run_step "${cases_step[@]}" || code=$?
run_step 'the tests on nodes' 4000 TERM lab/make/ctest.sh nodes '' || code=$?
exit "$code"

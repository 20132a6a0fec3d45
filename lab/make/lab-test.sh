#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `make lab-test` and `make smoke`: runs the cases. o2lab builds the further kernels and images that they need. In this
# project's own CI (O2LAB_CI, set by .ci/run), the tests with the label `nodes` follow.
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

is_full_ci_run() { [[ -n ${O2LAB_CI:-} && $target == lab-test && -z $stack && $file_system == ocfs2 && $pattern_count == 0 ]]; }

# Only this project's CI has a time limit. A user's run may take any time, for example with ARGS="--repeat 20".
options=() stack_cases=() limit=31536000
if [[ -n ${O2LAB_CI:-} ]]; then limit=3000; fi
case $stack in
  '') [[ $file_system == ocfs2 ]] || options=(--fs "$file_system") ;;
  pacemaker) stack_cases=(--selection all 'FailoverStack.*' 'FailoverStackSbd.*' 'FencingStack.*' 'MountStack.*' 'AgentStack.*') ;;
  watch) stack_cases=(--selection all 'FailoverWatch.*' 'FailoverWatchSbd.*') ;;
  dlm | controld) options=(--selection all --stack "$stack" --fs "$file_system") ;;
  *) die "no such STACK=$stack; there are: pacemaker, watch, dlm, controld" ;;
esac
[[ $target-$stack != smoke-watch ]] || die 'the selection smoke has no cases for STACK=watch: use make lab-test STACK=watch'
[[ $file_system == ocfs2 || -z $stack || $stack == dlm || $stack == controld ]] || die "FS=$file_system needs STACK=dlm, or no STACK"
if [[ $target == smoke ]]; then
  options=(--selection smoke) stack_cases=()
  if [[ -n $stack ]]; then options+=(--stack "$stack"); fi
  if [[ -n $stack || $file_system != ocfs2 ]]; then options+=(--fs "$file_system"); fi
fi
if ((pattern_count > 0)); then stack_cases=(); fi
if [[ -n $stack ]]; then limit=10800; fi

if is_full_ci_run; then options+=(--selection lab-test); fi
# On the default kernel, a skipped case is an error in CI. Other kernels may lack features that some cases need.
if is_full_ci_run && [[ $kernel == stock && -z ${KERNEL_SRC:-}${SERIES:-}${WITH:-} ]]; then options+=(--no-skips); fi

# The build of the kernel has read such a series already, and has stored it for the run.
if [[ ${SERIES:-} == - || ${SERIES:-} == /dev/* || -p ${SERIES:-} ]]; then
  [[ $kernel != *@* ]] || die "KERNEL=$kernel cannot take SERIES from a pipe: save the patches to a file"
  unset SERIES
fi

# The run prints its command line, which should have the name that the manual uses.
if [[ $kernel == stock || $kernel == stock@* ]]; then kernel=patched${kernel#stock}; fi

cases_step=('the cases' "$limit" INT "$o2lab" run --kernel "$kernel" --jobs "$jobs" "${options[@]}" "$@" "${stack_cases[@]}")
is_full_ci_run || exec_step "${cases_step[@]}"

code=0
run_step "${cases_step[@]}" || code=$?
run_step 'the tests on nodes' 4000 TERM lab/make/ctest.sh nodes '' || code=$?
exit "$code"

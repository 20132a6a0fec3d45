#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-only
# Implements `make check-fixes`: tests new and changed fixes on nodes, and records those that pass.
set -euo pipefail
shopt -s nullglob inherit_errexit

unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
root=${here%/*}
for library in lib/{common,debian,series,fixes} check-fixes/{record,model,runs}; do
  # shellcheck source=/dev/null
  . "$here/$library.sh"
done
# The kernels must have the repository's patches, whatever the user builds otherwise.
unset KERNEL KERNEL_SRC KERNEL_LINK SERIES SERIES_END FIXES WITHOUT PATCHES "${!GTEST_@}"
# A bug proves a fix only on a kernel that lacks no other fix than those in its bug.toml.
export WITHOUT_EXACTLY=yes

usage() {
  cat <<'TEXT'
usage: check.sh [--quick] [--repeat N] [--jobs N|auto] [--whole-kernels] [--again | --no-run | --plan] [NUMBER...]

Checks the fixes with these numbers; by default, all that are new or changed. See lab/docs/dev/checking-fixes.md.

  --quick          accept one unpatched kernel as the kernel without the fix, and trust the rate in bug.toml
  --repeat N       run each bug at least N times on each kernel
  --jobs N         run N cases in parallel (default: auto)
  --whole-kernels  also run the bugs that need another flavour than patched; this compiles a whole kernel for each version
  --again          first discard the stored results of these fixes, including failures
  --no-run         only judge the stored results
  --plan           only print what would be run and built

Results are stored in $RESULTS/check-fixes (default: results/check-fixes), and an interrupted check continues from them.
Exit codes: 0 all have passed, 1 a fix has not passed, 2 bad usage or input, 3 a problem of the host.
TEXT
}

quick=false whole_kernels=false repeat=0 jobs=auto action=run selected=()
while (($#)); do
  case $1 in
    --quick) quick=true ;;
    --whole-kernels) whole_kernels=true ;;
    --again | --no-run | --plan)
      [[ $action == run || $action == "${1#--}" ]] || die 2 '--again, --no-run and --plan exclude each other: give only one'
      action=${1#--}
      ;;
    --repeat | --jobs)
      [[ ${2:-} =~ ^[1-9][0-9]{0,3}$ || $1-${2:-} == --jobs-auto ]] || die 2 "$1 ${2:-}: invalid value: give a number from 1 to 9999"
      declare "${1#--}=$2"
      shift
      ;;
    -h | --help)
      usage
      exit 0
      ;;
    -*) die 2 "unknown option $1 (see --help)" ;;
    *) if [[ " ${selected[*]} " != *" $1 "* || -z $1 ]]; then selected+=("$1"); fi ;;
  esac
  shift
done

# record_passes: records the fixes that have passed, and sets not_passed[] to the others. A quick pass does not replace a full one.
record_passes() {
  local passes number evidence state=passed
  if $quick; then state='passed-quick'; fi
  passes=$(query report passes)
  not_passed=()
  for number in "${selected[@]}"; do
    evidence=$(sed -n "s/^$number //p" <<<"$passes")
    if [[ -z $evidence ]]; then
      not_passed+=("$number")
    elif is_unchecked_fix "$number" || [[ ${fix_states[$number]}-$state == passed-quick-passed ]]; then
      record_pass "$number" "$state" "$evidence"
      echo "$number: recorded as $state in ${passed_file#"$root/"}"
    fi
  done
}

require_tool jq jq
o2lab=${O2LAB:-$root/build/o2lab}
mapfile -t versions < <(debian_versions | sort -V)
load_fix_states
require_fix_numbers "${selected[@]}"
if ((${#selected[@]} == 0)); then
  for number in "${fix_numbers[@]}"; do
    if is_unchecked_fix "$number"; then selected+=("$number"); fi
  done
fi
if ((${#selected[@]} == 0)); then
  notice 'no fix is new or changed'
  exit 0
fi
[[ -x $o2lab ]] || die 3 "$o2lab is not built: run make check-fixes"

store=$(realpath -m "${RESULTS:-$root/results}/check-fixes")
{ mkdir -p "$store" 2>/dev/null && [[ -w $store ]]; } || die 3 "$store: the directory is not writable: set RESULTS to another directory"
exec 9>"$store/lock"
flock -n 9 || die 3 "$store: another check is running: wait until it has ended"
trap 'stop_child_and_exit 129' HUP
trap 'stop_child_and_exit 130' INT
trap 'stop_child_and_exit 143' TERM
print_model >"$store/model.json"
read_trials_of_interrupted_runs
if [[ $action == again ]]; then discard_trials; fi
if [[ $action != no-run ]]; then
  query plan plan
  if [[ $action == plan ]]; then exit 0; fi
  # The second round repeats the trials of the first that had no verdict.
  for _ in 1 2; do run_on_shared_kernels with unpatched; done
  run_repros
  # A bug that has proved rarer than its bug.toml says needs more runs with the fix.
  if ! $quick; then run_on_shared_kernels with; fi
fi
query report report | tee "$store/report.txt"
record_passes
echo "$((${#selected[@]} - ${#not_passed[@]})) of ${#selected[@]} fixes have passed${not_passed[*]:+; not passed: ${not_passed[*]}}"
((${#not_passed[@]} == 0))

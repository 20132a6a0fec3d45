#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The three steps of a CI pipeline: `make ci-build`, `make ci-shard` and `make ci-report`. Each step may run on another host. They
# exchange archives in the directory $ARTIFACTS, because CI systems do not keep links or file modes. lab/docs/ci.md is the manual.
# Usage: step.sh build|shard|report
set -euo pipefail
shopt -s nullglob

unset CDPATH
repository=$(cd "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../.." && pwd)
# shellcheck source=lab/nightly/forward_signals.sh
source "$repository/lab/nightly/forward_signals.sh"
# shellcheck source=lab/nightly/lib/common.sh
source "$repository/lab/nightly/lib/common.sh"
program_name="make ci-${1:-}"
trap report_unchecked_failure EXIT

artifacts=${ARTIFACTS:-$repository/results/ci}
mkdir -p "$artifacts"
artifacts=$(realpath "$artifacts")
root=$artifacts/work
night_script=$repository/lab/nightly/night.sh
export O2LAB_ROOT=$root
# The plan and the comparison read the history, which the CI system keeps in its cache.
export XDG_STATE_HOME=$artifacts/state

# require_own_directory DIR FILE: the steps replace DIR. They recognise it as their own by FILE, since $ARTIFACTS may have other uses.
require_own_directory() {
  if [[ ! -e $1/$2 && ! -L $1/$2 && -n $(ls -A "$1" 2>/dev/null) ]]; then
    die 2 "$1: this step would remove this directory, which o2lab did not create: set ARTIFACTS to another directory"
  fi
}

pack() { # ARCHIVE TAR_ARGUMENT…
  tar -C "$root" --zstd -cf "$artifacts/$1.part" "${@:2}"
  mv "$artifacts/$1.part" "$artifacts/$1"
}

unpack_build() {
  [[ -f $artifacts/build.tar.zst ]] || die 2 "$artifacts/build.tar.zst: not found: download the artifact of the job that ran make ci-build"
  rm -rf "$root"
  make_root "$root"
  tar -C "$root" -xf "$artifacts/build.tar.zst"
  export O2LAB=$root/build/runner/o2lab
}

# The kernels are built only here, because the hash of a tree includes the times of its files, which differ in each checkout.
build() {
  local shards=${SHARDS:-1} patterns file
  [[ $shards =~ ^[1-9][0-9]{0,2}$ ]] || die 2 "SHARDS=$shards: must be a number from 1 to 999"
  read -ra patterns <<<"${PATTERNS:-}"
  export LEGS=${LEGS:-$KERNEL:standard}
  rm -rf "$root" "$artifacts"/{build,shard-*}.tar.zst "$artifacts/report"
  make_root "$root"
  mkdir "$root/build/runner"
  for file in "$repository"/build/runner/{o2lab,*.so}; do strip --strip-debug -o "$root/build/runner/${file##*/}" "$file"; done
  # The plan builds the kernels and images that its cases need.
  O2LAB=$root/build/runner/o2lab "$night_script" plan "$root/night" "$shards" "${patterns[@]}" || finish $?
  pack build.tar.zst --dereference build night
  echo "wrote $artifacts/build.tar.zst"
}

# A failed case does not fail this step, because the report decides.
shard() {
  local number=${SHARD:-1} shards arguments jobs=${JOBS:-auto} code=0
  read -ra arguments <<<"${ARGS:-}"
  unset JOBS
  unpack_build
  shards=$(jq .shards "$root/night/plan.json")
  if ! [[ $number =~ ^[1-9][0-9]{0,2}$ ]] || ((number > shards)); then die 2 "SHARD=$number: make ci-build has planned the shards 1 to $shards"; fi
  run_forwarding_signals "$night_script" shard "$root/night" $((number - 1)) --jobs "$jobs" "${arguments[@]}" || code=$?
  pack "shard-$number.tar.zst" "night/shard-$((number - 1))"
  case $code in 0 | 1 | 4) ;; *) finish "$code" ;; esac
}

report() {
  local archive code=0 report=$artifacts/report comparison errors
  unpack_build
  for archive in "$artifacts"/shard-*.tar.zst; do tar -C "$root" -xf "$archive"; done
  rm -rf "$report"
  "$night_script" merge "$root/night" "$root/merged" >/dev/null || code=$?
  [[ -e $root/merged/latest/summary.md ]] || finish "$code"
  mv "$(realpath "$root/merged/latest")" "$report"
  # junit.xml and the printed summary have paths, so they are written again in the final place.
  "$O2LAB" report "$report" || (($? == 1 || $? == 4))
  if [[ ${FAIL_ON:-any} == new ]] && ((code <= 1)); then
    code=0
    comparison=$("$O2LAB" morning --night "$report" --out "$report/morning.html" --mail) || code=$?
    # A case that could not run has tested nothing, even if it could not run in the night before either.
    errors=$(jq '[.cases[] | select(.verdict == "error")] | length' "$report/results.json")
    if ((errors > 0)); then comparison+=$'\n'"cases without a verdict: $errors" code=$((code ? code : 1)); fi
    echo "$comparison"
    printf '\n### Compared with earlier runs\n\n    %s\n' "${comparison//$'\n'/$'\n'    }" >>"$report/summary.md"
  fi
  if [[ -n ${GITHUB_STEP_SUMMARY:-} ]]; then cat "$report/summary.md" >>"$GITHUB_STEP_SUMMARY"; fi
  finish "$code"
}

[[ ${FAIL_ON:-any} =~ ^(any|new)$ ]] || die 2 "FAIL_ON=$FAIL_ON: must be any or new"
require_own_directory "$root" kernel-config
require_own_directory "$artifacts/report" results.ktap
case ${1:-} in
  build | shard | report) "$1" ;;
  *) die 2 'usage: step.sh build|shard|report' ;;
esac

#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Performs a nightly run on one or several hosts: runs every leg of a plan in shards, and merges the results into one run directory.
# After any interruption (reboot, kill, loss of a host), the same command resumes the run.
# Usage: night.sh plan NIGHT_DIR [SHARDS [ARGUMENT of `o2lab plan`…]]   assign the cases to shards, unless the plan exists
#        night.sh shard NIGHT_DIR INDEX [ARGUMENT of `o2lab run`…]      run the remaining cases of one shard
#        night.sh merge NIGHT_DIR [RESULTS_DIR]                         merge the results of all shards; exits with the overall result
#        night.sh all NIGHT_DIR [ARGUMENT of `o2lab run`…]              plan, run and merge on this host
# O2LAB: the program (build/o2lab). LEGS: the runs to perform, as "KERNEL:SELECTION …" (stock:all debug:all stock:nightly).
# Exit codes, as for o2lab: 0 all passed, 1 a case failed or has no result or a shard did not finish, 2 bad usage, 3 a problem of this
# host, 4 nothing ran.
set -euo pipefail

program=${O2LAB:-$(dirname "$(realpath "${BASH_SOURCE[0]}")")/../../build/o2lab}
die() { echo "night.sh: $2" >&2 && exit "$1"; }
usage='usage: night.sh plan|shard|merge|all NIGHT_DIR …'
[[ -x $program ]] || die 3 "$program: not found: run make runner"
(($# >= 2)) || die 2 "$usage"
action=$1 night=$2
shift 2
read -rd '' -a legs <<<"${LEGS:-stock:all debug:all stock:nightly}" || true

plan() {
  mkdir -p "$night" || die 3 "$night: cannot be created"
  [[ -s $night/plan.json ]] || "$program" plan --shards "${1:-1}" "${legs[@]/#/--leg=}" --out "$night/plan.json" "${@:2}"
}
nightly() { ARGS='' JOBS=1 exec "$program" nightly "$@" --dir "$night" --keep-nights all; }

case $action in
  plan) plan "$@" ;;
  shard)
    [[ -s $night/plan.json ]] || die 2 "$night/plan.json: not found: run night.sh plan first"
    (($#)) || die 2 "$usage"
    index=$1
    shift
    nightly shard "$index" "${@/#/--run-argument=}"
    ;;
  merge) nightly report ${1:+--results "$1"} ;;
  all)
    plan
    nightly resume "${@/#/--run-argument=}"
    ;;
  *) die 2 "$usage" ;;
esac

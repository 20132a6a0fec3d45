#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Starts a nightly run on a Slurm cluster. Submits one array task per shard, and a job that writes the report after all shards have
# ended, successfully or not. Prints the IDs of both jobs.
# Usage: BUDGET=6h submit.sh DIR SHARDS [ARGUMENT of sbatch…]    builds and runs o2lab-nightly; use the same DIR every night
#        submit.sh NIGHT_DIR SHARDS [ARGUMENT of sbatch…]        runs one fixed plan of night.sh, and merges it into $RESULTS
# The directory must be on a file system that all hosts share. JOBS: the number of parallel labs on each host (auto).
set -euo pipefail

(($# >= 2)) || { echo 'usage: submit.sh NIGHT_DIR SHARDS [ARGUMENT of sbatch…]' >&2; exit 2; }
unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
export O2LAB_TREE=${O2LAB_TREE:-$(cd "$here/../.." && pwd)}
mkdir -p "$1"
NIGHT=$(realpath "$1")
export NIGHT
shards=$2
shift 2
if [[ -n ${BUDGET:-} ]]; then
  # The exit code 1 means that the tree does not compile, which the last job bisects and reports.
  "$here/o2lab-nightly" build "$shards" --dir "$NIGHT" >&2 || { code=$? && ((code == 1)); } || exit "$code"
  # The user's --time comes later, and wins. The margin is for the signal that nightly.sbatch gets two minutes before the limit.
  if [[ -z ${SBATCH_TIMELIMIT:-} && $BUDGET =~ ^(([0-9]+)h)?(([0-9]+)m)?(([0-9]+)s)?$ ]]; then
    set -- --time=$((10#0${BASH_REMATCH[2]} * 60 + 10#0${BASH_REMATCH[4]} + 10#0${BASH_REMATCH[6]} / 60 + 10)) "$@"
  fi
  logs=$(realpath "$NIGHT/latest")
else
  "$here/night.sh" plan "$NIGHT" "$shards"
  # Read the number of shards from the plan, because a plan that already existed may differ from the SHARDS argument.
  shards=$(jq .shards "$NIGHT/plan.json")
  logs=$NIGHT
fi
logs=${logs//%/%%}
array=$(sbatch --parsable --export=ALL --array="0-$((shards - 1))" --output="$logs/shard-%a.log" "$@" "$here/nightly.sbatch")
# With several clusters, sbatch prints ID;CLUSTER. A job can depend only on a job of its own cluster.
[[ $array != *\;* ]] || set -- "$@" --clusters="${array#*;}"
array=${array%%;*}
if [[ -n ${BUDGET:-} ]]; then
  last_job=("$here/nightly.sbatch" finish)
else
  # Quote each argument for sh. Bash's ${words[*]@Q} is not usable, because it may produce $'…', which sh does not understand.
  words=("$here/night.sh" merge "$NIGHT" "${RESULTS:-$O2LAB_TREE/results}")
  last_job=(--wrap "$(printf "'%s' " "${words[@]//\'/\'\\\'\'}")")
fi
merge=$(sbatch --parsable --export=ALL --dependency="afterany:$array" --output="$logs/merge.log" "$@" "${last_job[@]}")
echo "$array ${merge%%;*}"

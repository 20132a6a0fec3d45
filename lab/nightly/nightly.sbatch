#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The Slurm job for one shard of a nightly run; the array has one task per shard. Submitted by submit.sh, or manually:
#   sbatch --array=0-2 --export=ALL,NIGHT=/shared/o2lab/night-2026-11-23,O2LAB_TREE=/shared/o2lab/tree lab/nightly/nightly.sbatch
# If a host dies, Slurm requeues its task with the same index, and the task resumes its shard on another host.
# With the argument `finish`, this is the last job, which bisects and reports.
#SBATCH --job-name=o2lab-night
#SBATCH --requeue
#SBATCH --open-mode=append
# B: sends the signal to this shell. Without it, only job steps would get the signal, and this job has none.
#SBATCH --signal=B:USR1@120
#SBATCH --nodes=1
#SBATCH --ntasks=1
# o2lab fills the CPUs and the memory that the job gets. Arguments of sbatch override these lines: --exclusive --mem=0 is a whole host.
#SBATCH --cpus-per-task=4
#SBATCH --mem=8G
set -euo pipefail

: "${NIGHT:?is not set: the directory of the nightly run}" "${O2LAB_TREE:?is not set: the source tree with build/}"
[[ ${1:-} == finish ]] || : "${SLURM_ARRAY_TASK_ID:?is not set: submit with --array}"
[[ -d $NIGHT ]] || { echo "nightly.sbatch: $NIGHT: not found on this host: it must be on a file system that all hosts share" >&2; exit 3; }
# shellcheck source=lab/nightly/forward_signals.sh
source "$O2LAB_TREE/lab/nightly/forward_signals.sh"
# The number of shards comes from the plan, because SLURM_ARRAY_TASK_COUNT is 1 for a task that is resubmitted alone.
code=0
user_state=${XDG_STATE_HOME:-${HOME:-}/.local/state}
# Sockets and the state of running labs must be local to this host.
export XDG_STATE_HOME=${O2LAB_STATE:-/tmp/o2lab-night-$(id -un)}
# Another user could create this directory in /tmp first, and the records in it decide which processes o2lab kills.
(umask 077 && mkdir -p "$XDG_STATE_HOME") || exit 3
if [[ $(stat -c %u "$XDG_STATE_HOME") != "$EUID" ]]; then
  echo "nightly.sbatch: $XDG_STATE_HOME: belongs to another user: set O2LAB_STATE to a directory of your own on this host" >&2
  exit 3
fi
if [[ ${1:-} == finish ]]; then
  launcher=$O2LAB_TREE/lab/nightly/o2lab-nightly
  run_forwarding_signals "$launcher" finish --dir "$NIGHT" || code=$?
  # The user's default history gets the runs too.
  XDG_STATE_HOME=$user_state NOTIFY='' "$launcher" report --dir "$NIGHT" >/dev/null || true
  exit "$code"
fi
time_is_up=''
if [[ -n ${BUDGET:-} ]]; then
  shard=(o2lab-nightly shard "$SLURM_ARRAY_TASK_ID" --dir "$NIGHT")
else
  shard=(night.sh shard "$NIGHT" "$SLURM_ARRAY_TASK_ID")
fi
run_forwarding_signals "$O2LAB_TREE/lab/nightly/${shard[0]}" "${shard[@]:1}" --jobs "${JOBS:-auto}" || code=$?
# requeue REASON: requeues this task, at most MAX_RESTARTS times.
requeue() {
  ((${SLURM_RESTART_COUNT:-0} < ${MAX_RESTARTS:-3})) || return 1
  echo "nightly.sbatch: shard $SLURM_ARRAY_TASK_ID: $1: requeueing the task" >&2
  scontrol requeue "${SLURM_ARRAY_JOB_ID}_$SLURM_ARRAY_TASK_ID"
}
# The exit codes 0, 1 and 4 are final results. After a host problem (3), another host may succeed. A shard that the time limit
# interrupted is resumed.
case $code in
  0 | 1 | 4) exit 0 ;;
  3) ! requeue "$(hostname) could not run the shard" || exit 0 ;;
  *) [[ -z $time_is_up ]] || ! requeue 'the time limit is near' || exit 0 ;;
esac
exit "$code"

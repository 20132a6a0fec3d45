#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests a nightly run that reaches Slurm's time limit, with slurmctld and one slurmd on loopback and a fake o2lab that never exits
# by itself. The program must get a signal early enough to write its reports, and the job must be requeued. Needs root, slurm-wlm
# and munge, but no VMs. Takes about two minutes, and is not part of make test.
# Usage: lab/nightly/limit_test.sh
set -euo pipefail

unset CDPATH
here=$(cd "$(dirname "$(realpath "$0")")" && pwd)
export O2LAB=${O2LAB:-/bin/true}
# shellcheck source=runner/tests/lib/lib.sh
source "$here/../../runner/tests/lib/lib.sh"
# shellcheck source=runner/tests/lib/slurm.sh
source "$here/../../runner/tests/lib/slurm.sh"
for program in slurmctld slurmd munged; do
  command -v "$program" >/dev/null || { echo "limit_test.sh: $program: not found: apt-get install slurm-wlm munge" >&2; exit 3; }
done
((EUID == 0)) || { echo 'limit_test.sh: slurmd must be started by root' >&2; exit 3; }
clean_up() {
  slurm_stop
  rm -rf "$tmp" "$rt"
}
trap clean_up EXIT

export NIGHT=$tmp/night O2LAB_TREE=$repository O2LAB=$tmp/program O2LAB_STATE=$tmp/state MAX_RESTARTS=1
mkdir -p "$NIGHT/shard-0"
echo '{"shards": 1, "legs": [{"name": "lab-all"}]}' >"$NIGHT/plan.json"
cat >"$O2LAB" <<'PROGRAM'
#!/bin/bash
trap 'kill "$!"; sleep 1; echo written >>"$NIGHT/reports"; exit 143' TERM
echo begun >>"$NIGHT/begun"
sleep 600 &
wait
PROGRAM
chmod +x "$O2LAB"

slurm_start "$tmp/slurm" 1 || { sinfo; exit 3; }
# Slurm checks time limits once a minute.
job=$(sbatch --parsable --export=ALL --array=0 --time=3 --output="$tmp/log" "$here/nightly.sbatch")
ok "submitted: job $job"
check 'the program is signalled before the time limit and writes its reports' until_true 170 test -s "$NIGHT/reports"
begun_again() { (($(wc -l <"$NIGHT/begun") == 2)); }
check 'the job is requeued and starts again' until_true 60 begun_again
# slurmd does not exit while a job is running.
queue_empty() { [[ -z $(squeue -h) ]]; }
scancel "$job"
until_true 60 queue_empty || true
summary

# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs a Slurm cluster on the loopback interface, for the tests: munged, slurmctld and one slurmd per node. Source this file after
# lib.sh. Needs root, and the packages slurm-wlm and munge.

slurm_pids=()

# slurm_start DIR NODE_COUNT: starts the daemons, and waits until all nodes are idle.
slurm_start() {
  local dir=$1 nodes=$2 i host
  host=$(hostname -s)
  mkdir -p "$dir/state" "$dir/munge"
  chmod 700 "$dir/munge"
  dd if=/dev/urandom of="$dir/munge/key" bs=128 count=1 status=none
  chmod 400 "$dir/munge/key"
  munged --force --key-file="$dir/munge/key" --socket="$dir/munge/socket" --pid-file="$dir/munge/pid" \
    --log-file="$dir/munge/log" --seed-file="$dir/munge/seed"
  slurm_pids+=("$(<"$dir/munge/pid")")
  # cred_expire is short, because a requeued job waits until the credential of its previous start has expired.
  {
    cat <<CONF
ClusterName=o2labtest
SlurmctldHost=$host(127.0.0.1)
SlurmctldPort=16817
AuthType=auth/munge
AuthInfo=socket=$dir/munge/socket,cred_expire=15
CredType=cred/munge
SlurmUser=root
SlurmdUser=root
StateSaveLocation=$dir/state
SlurmctldPidFile=$dir/slurmctld.pid
SlurmctldLogFile=$dir/slurmctld.log
SlurmdPidFile=$dir/slurmd-%n.pid
SlurmdLogFile=$dir/slurmd-%n.log
SlurmdSpoolDir=$dir/spool-%n
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SwitchType=switch/none
MpiDefault=none
ReturnToService=2
SlurmdParameters=config_overrides
SlurmdTimeout=10
InactiveLimit=0
KillWait=5
MessageTimeout=10
SchedulerType=sched/backfill
SchedulerParameters=bf_interval=1,sched_interval=2
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
JobRequeue=1
CommunicationParameters=NoInAddrAny,NoCtldInAddrAny
MailProg=/bin/true
CONF
    for ((i = 1; i <= nodes; ++i)); do echo "NodeName=node$i NodeHostname=$host NodeAddr=127.0.0.1 Port=$((16900 + i)) CPUs=4 RealMemory=8192 State=UNKNOWN"; done
    echo "PartitionName=night Nodes=node[1-$nodes] Default=YES MaxTime=INFINITE State=UP"
  } >"$dir/slurm.conf"
  export SLURM_CONF=$dir/slurm.conf
  slurmctld -D >"$dir/slurmctld.out" 2>&1 &
  slurm_pids+=("$!")
  for ((i = 1; i <= nodes; ++i)); do slurm_start_node "$dir" "node$i"; done
  until_true 60 slurm_all_nodes_idle "$nodes"
}

# slurm_start_node DIR NAME: starts the slurmd of one node.
slurm_start_node() {
  mkdir -p "$1/spool-$2"
  slurmd -D -N "$2" >"$1/slurmd-$2.out" 2>&1 &
  slurm_pids+=("$!")
  echo "$!" >"$1/$2.pid"
}

slurm_all_nodes_idle() { [[ $(sinfo -h -N -t idle -o %N 2>/dev/null | sort -u | wc -l) == "$1" ]]; }

# Prints PID and all its descendants.
list_process_tree() {
  local child
  echo "$1"
  for child in $(pgrep -P "$1"); do list_process_tree "$child"; done
}

# slurm_kill_node DIR NAME: simulates a power loss of the node. Kills slurmd, its job steps and all their processes at once.
slurm_kill_node() {
  local pid pids=() parent
  mapfile -t pids < <(list_process_tree "$(<"$1/$2.pid")")
  for pid in /proc/[0-9]*; do
    pid=${pid#/proc/}
    # The processes of a case may have detached, but they still have Slurm's variables in their environment.
    grep -qsz "^SLURMD_NODENAME=$2$" "/proc/$pid/environ" || continue
    pids+=("$pid")
    # Kill the parent slurmstepd too. It has no SLURMD_NODENAME in its environment, and would report the death of its child to the
    # controller.
    parent=$(ps -o ppid= -p "$pid" | tr -d ' ')
    if [[ $(ps -o args= -p "${parent:-0}") == slurmstepd:* ]]; then pids+=("$parent"); fi
  done
  kill -STOP "${pids[@]}" 2>/dev/null || true
  kill -9 "${pids[@]}" 2>/dev/null || true
}

slurm_stop() {
  local pid
  scancel --user="$(id -un)" 2>/dev/null || true
  for ((pid = ${#slurm_pids[@]} - 1; pid >= 0; --pid)); do kill "${slurm_pids[pid]}" 2>/dev/null || true; done
  wait 2>/dev/null || true
}

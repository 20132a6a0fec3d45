#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests o2lab under KVM on a host that need not have KVM. QEMU emulates AMD-V, so a Debian in an emulated machine has a working
# /dev/kvm. An ordinary user runs the cases there through `o2lab run --connect`. Needs root to build that machine's disk, 8 GB of
# memory and two idle CPUs: with one, the nodes exceed their time limit for booting.
# KEEP=1 keeps the run directories and the machine's console log.
# Usage: O2LAB=build/o2lab runner/tests/nodes/kvm_test.sh [KERNEL [CASE…]]      the cases are run in addition, with --accel kvm
set -euo pipefail

# shellcheck source=runner/tests/lib/lib.sh
source "$(dirname "$0")/../lib/lib.sh"
export O2LAB_ROOT=${O2LAB_ROOT:-$repository}
kernel=${1:-${O2LAB_TEST_KERNEL:-stock}} further_cases=("${@:2}")
image=$O2LAB_ROOT/build/image/cloud-host
port=$((20000 + RANDOM % 10000))
limit=3600 # for each call of `lab`
machine_pid=''

clean_up() {
  if [[ -n $machine_pid ]]; then kill -9 "$machine_pid" && wait "$machine_pid"; fi 2>/dev/null || true
  kill_lab_processes
  rm -rf "$rt" "$tmp/disk.qcow2"
  if [[ -n ${KEEP:-} ]]; then echo "# runs: $tmp"; else rm -rf "$tmp"; fi
}
trap clean_up EXIT

build_disk() {
  local packages
  # These are the packages that `o2lab run --connect` requires on the other host.
  read -ra packages < <(sed -n 's/^O2LAB_PACKAGES:[A-Z]*=//p' "$(dirname "$O2LAB")/CMakeCache.txt")
  O2LAB_BUILD=$O2LAB_ROOT/build "$repository/images/cloud/build.sh" --host rsync "${packages[@]}"
}

start_machine() {
  # With XSAVE, the kernel of a node reports an "XSAVE consistency problem", which is a gap in the emulation of AMD-V. With cx16,
  # QEMU 7.2 can crash a kernel in kmalloc() (src/vm/domain_xml.cc). The other features depend on XSAVE, or are slow in the emulator.
  local cpu=max,-cx16,-xsave,-xsaveopt,-xgetbv1,-avx,-avx2,-f16c,-fma,-pku,-mpx,-vaes,-erms,-fsrm
  # Nodes must not run on CPU 0. Whenever another CPU restores its FPU, QEMU rewrites the hflags2 of CPU 0 without a lock
  # (cpu_clear_ignne()), and that word also has the state of nested paging. The race resets nodes and corrupts the machine's memory.
  local affinity=systemd.cpu_affinity=1,2
  qemu-img create -q -f qcow2 -b "$(realpath "$image/disk.img")" -F raw "$tmp/disk.qcow2"
  setpriv --pdeathsig KILL qemu-system-x86_64 -nodefaults -no-user-config -display none -machine q35,usb=off \
    -accel tcg,thread=multi,tb-size=1024 -cpu "$cpu" -smp 3 -m 6G -no-reboot -serial "file:$tmp/console.log" \
    -kernel "$image/vmlinuz" -initrd "$image/initrd.img" \
    -append "root=LABEL=cloud ro console=ttyS0 mitigations=off no_timer_check tsc=reliable nowatchdog $affinity" \
    -drive "file=$tmp/disk.qcow2,if=virtio,cache=unsafe" -device virtio-rng-pci \
    -netdev "user,id=net,restrict=on,ipv6=off,hostfwd=tcp:127.0.0.1:$port-:22" -device virtio-net-pci,netdev=net,romfile= </dev/null &
  machine_pid=$!
}

as_root_in_machine() {
  ssh -i "$image/user_key" -p "$port" -o BatchMode=yes -o ConnectTimeout=20 -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
    -o LogLevel=ERROR root@127.0.0.1 "$1" </dev/null
}

is_machine_running() { kill -0 "$machine_pid" 2>/dev/null; }
# An ordinary user cannot log in while /run/nologin exists.
has_booted() { as_root_in_machine 'modprobe kvm_amd && test -c /dev/kvm && test ! -e /run/nologin' 2>"$tmp/ssh.log"; }
has_booted_or_exited() { ! is_machine_running || has_booted; }

# The kernel patches its own code when the first VM starts and when the last one ends. That is slow enough for the KVM probe of
# o2lab to time out, and can hang a machine whose CPUs are emulated in parallel. Paused VMs, with and without an APIC in the
# kernel, therefore exist throughout. The checks report a broken KVM.
start_paused_vms() {
  local irqchip
  for irqchip in on off; do
    as_root_in_machine "timeout 120 qemu-system-x86_64 -nodefaults -display none -accel kvm,kernel-irqchip=$irqchip -m 16 -S -daemonize" \
      &>/dev/null || true
  done
}

print_end_of_console() { tail -n 40 "$tmp/console.log" | sed 's/^/  # console: /' || true; }

# run_in_machine NAME ARGUMENT…: the results are in $tmp/NAME/latest.
run_in_machine() {
  lab run --connect "qemu+ssh://user@127.0.0.1:$port?keyfile=$image/user_key&no_verify=1" --kernel "$kernel" --jobs 1 --no-skips \
    --bundles 0 --gtest_brief=1 --results "$tmp/$1" "${@:2}" </dev/null
}

results_match() { jq -e "$2" "$tmp/$1/latest/results.json" >/dev/null; } # NAME JQ_FILTER

if ((EUID != 0)); then
  echo 'kvm_test.sh: run this script as root: it installs Debian packages in a chroot' >&2
  exit 3
fi
build_disk
start_machine
if ! until_true 600 has_booted_or_exited || ! is_machine_running; then
  not_ok 'the emulated machine has /dev/kvm' "$(cat "$tmp/ssh.log")"
  print_end_of_console
  summary
fi
as_root_in_machine 'useradd --create-home --groups kvm user && cp -r .ssh ~user/ && chown -R user: ~user'
start_paused_vms

# The times of these two cases in cases/times.tsv select KVM for the first and TCG for the second.
computing=Walk.EightWalkersAtOnce waiting=Maps.MountWaitsForTheMembersOfItsOwnRegion
# A TCG node is emulated twice here, and may need more time to boot than o2lab allows.
only_tcg_timed_out='[.cases[] | [.facts.used_kvm != null, .failure_class // .verdict]] | sort == [[false, "TIMEOUT"], [true, "pass"]]'
if run_in_machine default "$computing" "$waiting"; then
  ok 'the default accelerator: the cases pass'
elif results_match default "$only_tcg_timed_out"; then
  ok 'the default accelerator: the case that uses KVM passes'
  skip 'the default accelerator: the case that uses TCG passes' 'it timed out: TCG in an emulated machine is too slow on this host'
else
  not_ok 'the default accelerator: the cases pass'
fi
check 'the default accelerator: the run has the timeouts of a host without KVM' results_match default '.topology == "kernel-defaults"'
check 'the default accelerator: only the case that computes has used KVM' \
  results_match default "[.cases[] | select(.facts.used_kvm) | .suite + \".\" + .name] == [\"$computing\"]"

check '--accel kvm: a node dies, is recovered and boots again' \
  run_in_machine kvm --accel kvm --topology short Fencing.FencedNodeComesBackAndMounts "${further_cases[@]}"
check '--accel kvm: the results name the accelerator' results_match kvm '.accel == "kvm"'

check 'nodes with two CPUs: the case passes' run_in_machine smp --topology smp "$computing"
check 'nodes with two CPUs: they have used KVM' results_match smp '.accel == "kvm" or all(.cases[]; .facts.used_kvm)'
((failed == 0)) || print_end_of_console
summary

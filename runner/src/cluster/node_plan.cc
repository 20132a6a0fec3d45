// SPDX-License-Identifier: GPL-2.0-or-later
// Derives the QEMU configuration and the kernel command line of a node from its plan.
#include "cluster/node.h"
#include "cluster/topology.h"
#include "kernel/layers.h"
#include "vm/node_clock.h"
#include "vm/tsc.h"

namespace o2lab {

namespace {

/// Kernel options that speed up the boot without changing what is tested. They skip the scan of 255 empty
/// SCSI targets (init scans the one in use), the patching of SMP locks, and the timer check, which QEMU does
/// not need.
constexpr const char* kFastBootKernelOptions =
    "scsi_mod.scan=manual noreplace-smp no_timer_check trace_clock=mono";
/// Returns kernel options for TCG. QEMU translates a program again for each load address, so executing `true`
/// takes 24 ms with address randomization and 4 ms without. Calibrating the local APIC timer takes 130 ms,
/// and with one vCPU the PIT can replace that timer.
std::string fast_tcg_kernel_options(unsigned vcpus) {
  return fmt::format(" norandmaps{} possible_cpus={}", vcpus == 1 ? " nolapic_timer" : "", vcpus);
}

/// Returns kernel options that give the guest its TSC frequency. Otherwise the guest calibrates the TSC
/// against the PIT, which is unreliable on a loaded host. A 2.3 GHz TSC measured as 158 MHz makes the guest's
/// time run fourteen times too fast and causes stall reports.
std::string tsc_rate_options(int rate) {
  const unsigned khz = guest_tsc_khz() / static_cast<unsigned>(rate);
  return khz == 0 ? "" : fmt::format(" tsc=reliable tsc_early_khz={}", khz);
}

}  // namespace

NodeSpec spec_of(const NodePlan& plan) {
  const std::string name = fmt::format("node{}", plan.number);
  NodeSpec spec;
  spec.number = plan.number;
  spec.memory_mib = plan.memory_mib;
  spec.vcpus = plan.vcpus;
  spec.watchdog = plan.watchdog;
  spec.accel = plan.accel;
  spec.clock = plan.clock;
  spec.kernel = plan.kernel->boot;
  spec.initrd = plan.kernel->initrd;
  spec.root_image = root_disk_for(*plan.kernel, *plan.image);
  spec.modules_image = plan.kernel->modules;
  // loglevel=5 sends warnings to the console from the start, because a WARN (level 4) fails the case. Once
  // the node is up, init raises the level to everything but debug, because only the console log survives a
  // reset. panic=3 leaves three seconds to stop QEMU while the guest's memory is intact.
  spec.cmdline = fmt::format(
      "console=ttyS0 loglevel=5 o2lab.loglevel=7 panic=3 unknown_nmi_panic random.trust_cpu=on root=/dev/vda rootfstype=erofs ro init=/sbin/o2lab-init o2lab.node={} o2lab.name={} o2lab.ip={}/24 {}",
      plan.number, name, node_address(plan.number), kFastBootKernelOptions);
  if (plan.accel == Accel::tcg) spec.cmdline += fast_tcg_kernel_options(plan.vcpus) + tsc_rate_options(1);
  // The guest derives all time from the TSC. Understating the frequency makes its clocks run faster by that
  // factor.
  if (plan.clock.rate > 1) spec.cmdline += tsc_rate_options(plan.clock.rate);
  // The end of an asynchronous page fault would not wake a parked node. In QEMU 10, an HPET that the boot has
  // used keeps ticking, and would wake it all the time. Linux would recalibrate its TSC against the ACPI PM
  // timer, and a pause or a checkpoint during that second would falsify the rate.
  if (plan.clock.rate == kSkippingClockRate)
    spec.cmdline += tsc_rate_options(1) + " no-kvmapf nohpet pmtmr=0";
  if (!plan.extra_cmdline.empty()) spec.cmdline += " " + plan.extra_cmdline;
  spec.disks = plan.disks;
  spec.console_socket = plan.runtime_dir / (name + ".console");
  spec.trace_socket = plan.runtime_dir / (name + ".trace");
  spec.power_socket = plan.power_socket;
  spec.cluster_socket = plan.cluster_socket;
  spec.cluster_listens = plan.cluster_listens;
  for (const char* file : {"ssh_host_key", "authorized_keys", "hosts"})
    spec.fw_cfg[file] = plan.runtime_dir / file;
  return spec;
}

}  // namespace o2lab

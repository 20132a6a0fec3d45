// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/admission.h"

#include <unistd.h>

#include <algorithm>
#include <memory>

#include "caseapi/servers.h"
#include "kernel/kernel_ref.h"
#include "stack/topology_file.h"
#include "worker/host_info.h"

namespace o2lab {

namespace {

/// A node waits most of the time. With TCG, 25 nodes on two cores met all time bounds of their cases.
constexpr int kVcpusPerCore = 13;
/// Load average per core. At 5 all time bounds were met; at 10 Pacemaker's daemons considered each other
/// dead. The limit depends on the CPU.
constexpr double kBusyPerCore = 6;
/// Weight of nodes that wait less: lockdep and KASAN check every lock and every memory access, and a cluster
/// manager has about ten daemons. With both, 15 nodes on two cores did not get Pacemaker up in five minutes.
constexpr int kWeight = 2;

/// A plain Debian server (caseapi/servers.h): its memory, and its weight, as it boots for minutes without
/// KVM.
constexpr uint64_t kMemoryOfServer = 1 << 30;
constexpr int kWeightOfServer = 6;

/// Memory for QEMU itself, its tables and its disk path, in addition to the guest's memory.
constexpr uint64_t kOfQemu = 60 << 20;
/// Minimum memory of a node on a KASAN kernel, which needs shadow memory (min_memory_mib in
/// kernel-config/lib/result.sh).
constexpr uint64_t kOfKasan = 512 << 20;

}  // namespace

HostShare share_of(const CaseSpec& spec, const Topology& topology, const std::string& flavour_of_run) {
  if (spec.nodes == 0) return {kServers * (kMemoryOfServer + kOfQemu), kServers * kWeightOfServer};
  const std::map<int, std::string> others = kernels_in(spec, topology, flavour_of_run);
  const uint64_t memory = KernelRef(flavour_in(spec, flavour_of_run)).has_kasan()
                              ? std::max<uint64_t>(topology.memory, kOfKasan)
                              : topology.memory;
  HostShare out{static_cast<uint64_t>(spec.nodes) * (memory + kOfQemu), 0};
  for (int node = 1; node <= spec.nodes; ++node) {
    const auto other = others.find(node);
    const bool slow =
        KernelRef(other == others.end() ? flavour_in(spec, flavour_of_run) : other->second).is_instrumented();
    out.vcpus += topology.vcpus * (slow ? kWeight : 1) * (topology.image == "default" ? 1 : kWeight);
  }
  return out;
}

int labs_at_once(int jobs, Accel accel) {
  if (jobs > 0) return jobs;
  constexpr long kMost = 8;
  const bool kvm = resolve(accel).accel == Accel::kvm;
  return static_cast<int>(kvm ? kMost : std::min(kMost, ::sysconf(_SC_NPROCESSORS_ONLN) + 1));
}

Admission Admission::of_this_host(const std::string& flavour_of_run, const std::string& topology_of_run) {
  const auto cores = static_cast<int>(::sysconf(_SC_NPROCESSORS_ONLN));
  const HostShare host{host_memory("MemAvailable") / 5 * 4, cores * kVcpusPerCore};
  const auto busy = [](const HostShare& next) {
    return load_per_cpu() > kBusyPerCore || next.memory > host_memory("MemAvailable") / 5 * 4;
  };
  auto known = std::make_shared<std::map<std::string, Topology>>();
  return {host,
          [known, flavour_of_run, topology_of_run](const RegisteredCase& one) {
            const std::string name = topology_in(one.spec, topology_of_run);
            const auto [at, is_new] = known->try_emplace(name);
            if (is_new) at->second = find_topology(name);
            return share_of(one.spec, at->second, flavour_of_run);
          },
          busy};
}

bool Admission::fits(const std::vector<const RegisteredCase*>& running, const RegisteredCase& next) const {
  if (running.empty()) return true;
  HostShare sum = need_(next);
  if (busy_ && busy_(sum)) return false;
  for (const RegisteredCase* one : running) {
    const HostShare share = need_(*one);
    sum.memory += share.memory;
    sum.vcpus += share.vcpus;
  }
  return sum.memory <= host_.memory && sum.vcpus <= host_.vcpus;
}

std::function<bool(const std::vector<const RegisteredCase*>&, const RegisteredCase&)> fits_this_host(
    const RunOptions& options) {
  return std::bind_front(&Admission::fits, Admission::of_this_host(options.flavour, options.topology));
}

}  // namespace o2lab

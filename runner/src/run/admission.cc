// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/admission.h"

#include <algorithm>
#include <memory>

#include "base/files/paths.h"
#include "base/process/host_limits.h"
#include "caseapi/servers.h"
#include "caseapi/shipped_cases.h"
#include "caseapi/topology_file.h"
#include "kernel/kernel_abilities.h"
#include "run/shared_admission.h"
#include "stack/stack_needs.h"
#include "worker/host_info.h"
#include "worker/kvm_choice.h"

namespace o2lab {

namespace {

/// The maximum number of vCPUs per host core. A node is idle most of the time: with TCG, 25 nodes on two
/// cores met all time bounds of their cases.
constexpr int kMaxVcpusPerCore = 13;
/// The maximum load average per core. At 5, all time bounds were met; at 10, Pacemaker's daemons considered
/// each other dead. The exact limit depends on the CPU.
constexpr double kMaxLoadPerCore = 6;
/// The factor by which a vCPU of a busy node counts more. A node is busy if its kernel has lockdep or KASAN,
/// which check every lock and memory access, or if it runs a cluster manager with about ten daemons. With
/// both, 15 nodes on two cores did not start Pacemaker within five minutes.
constexpr int kBusyNodeVcpuWeight = 2;

/// The memory and vCPU weight of a plain Debian server (caseapi/servers.h). Without KVM, its boot keeps a CPU
/// busy for minutes.
constexpr uint64_t kDebianServerMemoryBytes = 1 << 30;
constexpr int kDebianServerVcpuWeight = 6;

/// Memory for QEMU itself, its translated code and its disk path, in addition to the guest's memory.
constexpr uint64_t kQemuOverheadBytes = 128 << 20;

/// The host allocates a page only when the guest touches it. The lab's short cases leave much of the RAM
/// untouched (lab/docs/dev/nightly-scheduler.md), whereas a suite, a long case or a user's case may fill the
/// page cache.
bool has_short_workload(const CaseSpec& spec) {
  return spec.selection != Selection::nightly && !spec.takes_long && spec.requirements.memory == 0 &&
         is_shipped_case(spec);
}

}  // namespace

HostResources resources_for_case(const CaseSpec& spec, const Topology& topology,
                                 const std::string& flavour_of_run) {
  if (spec.nodes == 0)
    return {kMaxDebianServers * (kDebianServerMemoryBytes + kQemuOverheadBytes),
            kMaxDebianServers * kDebianServerVcpuWeight};
  const std::map<int, std::string> others = kernels_in(spec, topology, flavour_of_run);
  const KernelAbilities common = abilities_of(repository_root(), effective_flavour(spec, flavour_of_run));
  HostResources out;
  for (int node = 1; node <= spec.nodes; ++node) {
    const auto other = others.find(node);
    const KernelAbilities kernel =
        other == others.end() ? common : abilities_of(repository_root(), other->second);
    const bool slow = kernel.is_instrumented();
    const uint64_t max_memory =
        std::max(topology.memory, uint64_t{kernel.min_memory_mib} << 20) + kQemuOverheadBytes;
    out.memory +=
        !slow && topology.image == "default" && has_short_workload(spec) ? max_memory / 4 * 3 : max_memory;
    out.vcpus += topology.vcpus * (slow ? kBusyNodeVcpuWeight : 1) *
                 (topology.image == "default" ? 1 : kBusyNodeVcpuWeight);
  }
  return out;
}

HostResources host_capacity(int cpus, uint64_t memory) {
  return {memory / 5 * 4, cpus * kMaxVcpusPerCore};
}

int automatic_worker_count(int cpus, Accel requested) {
  return std::min(kMaxWorkers, requested == Accel::kvm ? cpus * kMaxVcpusPerCore : cpus + 1);
}

int parallel_worker_count(int jobs, Accel requested) {
  return jobs > 0 ? jobs : automatic_worker_count(usable_cpu_count(), requested);
}

Admission Admission::for_this_host(const std::string& flavour_of_run, const std::string& topology_of_run) {
  const int cpus = usable_cpu_count();
  HostResources host = host_capacity(cpus, available_memory());
  // The memory that other configurations of a night use now becomes free during this run.
  if (const OpenedClaim* claim = inherited_claim())
    claim->claims.update([&](const HostClaims& claims) { host = claims.capacity(); });
  const auto busy = [cpus](const HostResources& next) {
    return load_per_cpu() > kMaxLoadPerCore || next.memory > host_capacity(cpus, available_memory()).memory;
  };
  auto topologies = std::make_shared<std::map<std::string, Topology>>();
  // A worker that waits for room asks about every remaining case at each poll.
  auto estimates = std::make_shared<std::map<std::string, HostResources>>();
  return {host,
          [topologies, estimates, flavour_of_run, topology_of_run](const RegisteredCase& one) {
            const std::string key = one.full_name() + " " + effective_flavour(one.spec, flavour_of_run);
            if (const auto known = estimates->find(key); known != estimates->end()) return known->second;
            const std::string name = effective_topology_name(one.spec, topology_of_run);
            const auto [at, is_new] = topologies->try_emplace(name);
            if (is_new) at->second = find_topology(name);
            Topology topology = at->second;
            if (stack_error(one.spec.stack, one.spec.file_system).empty()) {
              topology.stack = one.spec.stack;
              imply_stack_needs(topology);
            }
            topology.require(one.spec.requirements);
            return (*estimates)[key] = resources_for_case(one.spec, topology, flavour_of_run);
          },
          busy};
}

bool Admission::fits(const std::vector<const RegisteredCase*>& running, const RegisteredCase& next) const {
  if (running.empty()) return true;
  const HostResources needed = estimate_resources_(next);
  HostResources sum = needed;
  for (const RegisteredCase* one : running) sum += estimate_resources_(*one);
  return sum.fits_into(host_capacity_) && !is_host_busy(needed);
}

std::function<bool(const std::vector<const RegisteredCase*>&, const RegisteredCase&)> fits_this_host(
    const RunOptions& options) {
  return std::bind_front(&Admission::fits, Admission::for_this_host(options.flavour, options.topology));
}

int fixed_worker_count(int jobs, const RunOptions& options, const std::vector<const RegisteredCase*>& cases) {
  if (jobs > 0 || cases.empty()) return std::max(jobs, 1);
  const RegisteredCase* largest =
      std::ranges::max(cases, {}, [](const RegisteredCase* one) { return one->spec.nodes; });
  const auto fits = fits_this_host(options);
  const int max_workers = parallel_worker_count(jobs, accel_for_admission(options));
  std::vector<const RegisteredCase*> running{largest};
  while (std::ssize(running) < max_workers && fits(running, *largest)) running.push_back(largest);
  return static_cast<int>(running.size());
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Admission control: starts a case in parallel to others only if the host has the memory and CPUs for it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "cluster/topology.h"
#include "vm/accel.h"
#include "worker/run_options.h"

namespace o2lab {

/// Resources of the host that the nodes of one or more cases use.
struct HostResources {
  uint64_t memory = 0;  ///< memory in bytes
  int vcpus = 0;        ///< vCPUs, weighted by how busy they are; see resources_for_case()

  HostResources& operator+=(const HostResources& more) {
    memory += more.memory;
    vcpus += more.vcpus;
    return *this;
  }
  bool fits_into(const HostResources& capacity) const {
    return memory <= capacity.memory && vcpus <= capacity.vcpus;
  }
};

/// Returns the resources that a case uses in a run on this kernel. A vCPU counts more on an instrumented
/// kernel (lockdep, KASAN) and with an image other than the default one.
HostResources resources_for_case(const CaseSpec& spec, const Topology& topology,
                                 const std::string& flavour_of_run);

/// The maximum number of workers. The pool has two descriptors for each, and the usual limit is 1024.
inline constexpr int kMaxWorkers = 500;

/// Returns the resources that nodes may use on a host with this many CPUs and bytes of available memory.
HostResources host_capacity(int cpus, uint64_t memory);

/// Returns the number of workers for `--jobs auto`. If idle time is skipped, each lab keeps about one CPU
/// busy. With Accel::kvm, labs wait most of the time, and only Admission limits their number.
int automatic_worker_count(int cpus, Accel requested);

/// Returns `jobs`, or, if that is 0, automatic_worker_count() for the CPUs that this process may use.
int parallel_worker_count(int jobs, Accel requested);

/// Decides which cases may run at the same time on a host.
class Admission {
 public:
  using ResourceEstimator = std::function<HostResources(const RegisteredCase&)>;
  /// `is_host_busy` returns true if the host is too loaded for `next` at the moment, for example by other
  /// programs. If `is_host_busy` is empty, only the limits in `host` apply.
  Admission(HostResources host, ResourceEstimator estimate_resources,
            std::function<bool(const HostResources& next)> is_host_busy = {})
      : host_capacity_(host),
        estimate_resources_(std::move(estimate_resources)),
        is_host_busy_(std::move(is_host_busy)) {}
  /// Uses host_capacity() of the CPUs and memory that this process may use now. The host is busy if the load
  /// average of the last minute (proc_loadavg(5)) exceeds kMaxLoadPerCore per core. The arguments are the
  /// kernel and the topology of the run. With an empty topology, each case uses its own.
  static Admission for_this_host(const std::string& flavour_of_run, const std::string& topology_of_run);

  /// True if `next` may start in parallel to the running cases. Always true if no case is running.
  bool fits(const std::vector<const RegisteredCase*>& running, const RegisteredCase& next) const;
  HostResources resources_of(const RegisteredCase& one) const { return estimate_resources_(one); }
  bool is_host_busy(const HostResources& next) const { return is_host_busy_ && is_host_busy_(next); }

 private:
  HostResources host_capacity_;
  ResourceEstimator estimate_resources_;
  std::function<bool(const HostResources&)> is_host_busy_;
};

/// Like parallel_worker_count(), for commands that do not check each trial with fits_this_host(). If `jobs`
/// is 0, returns how many instances of the largest of `cases` fit on this host now.
int fixed_worker_count(int jobs, const RunOptions& options, const std::vector<const RegisteredCase*>& cases);

/// Returns Admission::fits() of this host for a run with these options, as a callback for Rounds.
std::function<bool(const std::vector<const RegisteredCase*>&, const RegisteredCase&)> fits_this_host(
    const RunOptions& options);

}  // namespace o2lab

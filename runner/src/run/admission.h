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
  uint64_t memory = 0;  ///< bytes
  int vcpus = 0;        ///< weighted, see resources_of()
};

/// Returns the resources that a case uses in a run on this kernel. A vCPU counts more on an instrumented
/// kernel (lockdep, KASAN) and with an image other than the default one.
HostResources resources_of(const CaseSpec& spec, const Topology& topology, const std::string& flavour_of_run);

/// Returns `jobs`, or, if that is 0, the number of workers that this host can run in parallel. Without KVM,
/// the lab's clock skips idle time, so a few workers keep all CPUs busy.
int parallel_workers(int jobs, Accel accel);

/// Decides which cases may run at the same time on a host.
class Admission {
 public:
  using Need = std::function<HostResources(const RegisteredCase&)>;
  /// `busy` returns true if the host is too loaded for `next` at the moment, for example by other programs.
  /// If `busy` is empty, only the limits in `host` apply.
  Admission(HostResources host, Need need, std::function<bool(const HostResources& next)> busy = {})
      : host_(host), need_(std::move(need)), busy_(std::move(busy)) {}
  /// Uses the limits of this host: 4/5 of the memory that is available now, and kVcpusPerCore vCPUs per core.
  /// The host is busy if the load average of the last minute (proc_loadavg(5)) exceeds kMaxLoadPerCore per
  /// core. The arguments are the kernel and the topology of the run. With an empty topology, each case uses
  /// its own.
  static Admission of_this_host(const std::string& flavour_of_run, const std::string& topology_of_run);

  /// True if `next` may start in parallel to the running cases. Always true if no case is running.
  bool fits(const std::vector<const RegisteredCase*>& running, const RegisteredCase& next) const;

 private:
  HostResources host_;
  Need need_;
  std::function<bool(const HostResources&)> busy_;
};

/// Returns Admission::fits() of this host for a run with these options, as a callback for Rounds.
std::function<bool(const std::vector<const RegisteredCase*>&, const RegisteredCase&)> fits_this_host(
    const RunOptions& options);

}  // namespace o2lab

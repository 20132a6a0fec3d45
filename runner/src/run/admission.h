// SPDX-License-Identifier: GPL-2.0-or-later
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
struct HostShare {
  uint64_t memory = 0;  ///< bytes
  int vcpus = 0;        ///< weighted, see share_of()
};

/// Returns what a case uses in a run on this kernel. vCPUs count more on an instrumented kernel (lockdep,
/// KASAN) and with an image other than the default one.
HostShare share_of(const CaseSpec& spec, const Topology& topology, const std::string& flavour_of_run);

/// Returns `jobs`, or if it is 0 how many labs this host can run at the same time. Without KVM the clock
/// skips idle time, so a few labs keep all CPUs busy.
int labs_at_once(int jobs, Accel accel);

/// Decides which cases may run at the same time on a host.
class Admission {
 public:
  using Need = std::function<HostShare(const RegisteredCase&)>;
  /// `busy`: returns true if the host has no room for `next` at the moment, whatever uses it; empty: never.
  Admission(HostShare host, Need need, std::function<bool(const HostShare& next)> busy = {})
      : host_(host), need_(std::move(need)), busy_(std::move(busy)) {}
  /// Limits for this host: 4/5 of the memory that is available now, and kVcpusPerCore vCPUs per core. The
  /// host is busy if the load average of the last minute (proc_loadavg(5)) exceeds kBusyPerCore per core. The
  /// arguments are the kernel and the topology of the run (empty: that of each case).
  static Admission of_this_host(const std::string& flavour_of_run, const std::string& topology_of_run);

  /// True if `next` may start beside the running cases. Always true if none is running.
  bool fits(const std::vector<const RegisteredCase*>& running, const RegisteredCase& next) const;

 private:
  HostShare host_;
  Need need_;
  std::function<bool(const HostShare&)> busy_;
};

/// Admission::fits() of this host for a run with these options, for Rounds.
std::function<bool(const std::vector<const RegisteredCase*>&, const RegisteredCase&)> fits_this_host(
    const RunOptions& options);

}  // namespace o2lab

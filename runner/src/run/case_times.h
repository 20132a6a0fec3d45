// SPDX-License-Identifier: GPL-2.0-or-later
// The recorded times of cases, and the accelerator that they suggest. KVM executes faster than TCG, but only
// TCG can skip idle time. KVM is therefore faster only for a case that computes more than it waits.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"
#include "worker/run_options.h"

namespace o2lab {

/// What one run of a case costs under TCG.
struct CaseTimes {
  int nodes = 0;
  double lab_seconds = 0;  ///< duration on the lab's clock
  double cpu_seconds = 0;  ///< CPU time of all nodes

  /// Estimates the real time under TCG, if the lab has one host CPU to itself.
  double seconds_with_tcg() const;
  /// Estimates the real time under KVM, which is the time that the case waits.
  double seconds_with_kvm() const;
};
using CaseTimesByName = std::map<std::string, CaseTimes>;

/// Reads cases/times.tsv of the repository; a missing file is an empty table. Throws ErrorKind::input for a
/// malformed line.
CaseTimesByName read_case_times(const fs::path& repository);

/// Returns the directories of the last 40 runs below `results`, newest first. The file `earlier-runs` in
/// `results` can list more of them, one relative path per line.
std::vector<fs::path> recent_run_dirs(const fs::path& results);

/// Returns the times of the newest pass of each case under TCG. `runs` is sorted newest first.
CaseTimesByName times_measured_in(const std::vector<RunResult>& runs);

/// Returns the cases that are faster with KVM, except those whose newest pass under KVM in `runs` took longer
/// than the estimate for TCG.
std::set<std::string> cases_faster_with_kvm(const CaseTimesByName& times, const std::vector<RunResult>& runs);

/// Probes KVM once for all workers. If the user has left both the accelerator and the clock to the lab and
/// KVM is usable, also decides which cases use it.
void choose_accelerators(RunOptions& options);

}  // namespace o2lab

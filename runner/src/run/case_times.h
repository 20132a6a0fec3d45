// SPDX-License-Identifier: GPL-2.0-or-later
// The recorded times of cases, and the accelerator that they suggest. On a host that is not approved
// (vm/kvm_approval.h), only TCG skips idle time. KVM is then faster only for a case that computes more than
// it waits.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"
#include "stats/stored_case.h"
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

/// Returns the results of RunHistory::recent_times(), or none if the file is missing or unreadable.
std::vector<StoredTimes> times_in_history(const fs::path& history_file, const std::string& flavour = "",
                                          const std::string& topology = "");

/// The one store of the times of cases: the history, and then cases/times.tsv.
class RecordedTimes {
 public:
  /// `topology` is RunOptions::topology.
  RecordedTimes(const fs::path& repository, const fs::path& history_file, const std::string& flavour,
                const std::string& topology);
  explicit RecordedTimes(const RunOptions& options);

  /// Returns the median real time of the last five results, preferably on the same kernel and topology, or
  /// else the estimate from the table, scaled to the speed that the history shows. A case without a record
  /// gets the time of its base case, of its bug.toml, or the median of its variants or of its suite. Zero
  /// means that nothing is comparable.
  Duration expected_duration(const std::string& name) const;
  /// The same, but never zero: the last resort is the median of all cases, or their maximum for a long case.
  Duration duration_for_planning(const std::string& name) const;
  const std::map<std::string, Duration>& expected_durations() const { return durations_; }
  /// False if the history has too few cases to scale the table to this host.
  bool is_scaled_to_host() const { return is_scaled_to_host_; }

 private:
  /// Returns the recorded seconds of the cases whose names start with `prefix`.
  std::vector<double> seconds_of_cases(const std::string& prefix) const;

  std::map<std::string, Duration> durations_;
  bool is_scaled_to_host_ = false;
};

/// Returns the times of the newest pass of each case under TCG. `results` is sorted newest first.
CaseTimesByName times_measured_in(const std::vector<StoredTimes>& results);

/// Returns the cases that are faster with KVM, except those whose newest pass under KVM in `results` took
/// longer than the estimate for TCG.
std::set<std::string> cases_faster_with_kvm(const CaseTimesByName& times,
                                            const std::vector<StoredTimes>& results);

/// Probes KVM once for all workers. If the user has left both the accelerator and the clock to the lab and
/// KVM is usable, also decides which cases use it. Under KVM, the fuzzer and external suites get two CPUs.
void choose_accelerators(RunOptions& options);

}  // namespace o2lab

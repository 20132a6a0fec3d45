// SPDX-License-Identifier: GPL-2.0-or-later
// The records that are read from the history database: runs, case results and kernel reports.
#pragma once

#include <compare>
#include <string>
#include <vector>

#include "judge/cost_metrics.h"
#include "judge/failure/failure_signature.h"
#include "judge/failure/finding_id.h"
#include "judge/result.h"

namespace o2lab {

/// A run in the history database.
struct StoredRun {
  std::string id;
  std::string dir;         ///< absolute path of the run directory, which may have been deleted since
  int64_t started_ns = 0;  ///< wall-clock time, in nanoseconds since the Unix epoch
  int64_t ended_ns = 0;
  std::string started;  ///< start time in ISO 8601, such as "2026-11-22T15:50:03.123Z"
  std::string flavour;
  std::string kernel_version;
  std::string kernel_hash;
  std::string qemu_accelerator;
  std::string topology;
  std::string host;  ///< host name; empty for runs stored by older o2lab versions
  std::string command;
  int64_t passed = 0;
  int64_t failed = 0;
  int64_t skipped = 0;
  bool finished = true;  ///< false if the run was interrupted; older o2lab versions always stored true
};

/// A kernel report of a stored case.
struct StoredKernelReport {
  int node = 0;  ///< number of the node that logged the report, counted from 1
  std::string kind;
  ReportFingerprint fingerprint;
};

/// A kernel report and the run in which it first occurred.
struct FirstSeenKernelReport {
  ReportFingerprint fingerprint;
  std::string run_id;
  std::string started;  ///< start time of the run, in ISO 8601
};

/// A finding that has failed a stored case.
struct StoredFinding {
  FindingId id;
  std::string summary = {};
  bool of_data = false;          ///< data is lost or damaged
  std::string source_line = {};  ///< see masked_source_line_of(); empty in the records of older releases
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(StoredFinding, id, summary, of_data, source_line)
/// Returns at least one finding for the verdict fail, the most severe first, and none for any other verdict.
std::vector<StoredFinding> findings_to_store(const CaseResult& result);

/// Result of one case in one run.
struct StoredCase {
  int64_t id = 0;
  std::string run_id;
  std::string run_start_time;  ///< start time of the run, in ISO 8601
  int64_t started_ns = 0;
  std::string kernel;   ///< kernel flavour and version, separated by a space
  std::string flavour;  ///< kernel flavour that the case ran on
  std::string kernel_hash;
  std::string topology;
  std::string qemu_accelerator;
  std::string name;
  std::string case_dir;       ///< directory of the case, relative to the run directory
  std::string verdict;        ///< "pass", "fail", "skip" or "error"
  std::string failure_class;  ///< the FailureClass as text, such as "TIMEOUT"
  std::string reason;
  std::string
      expected_failure_reason;  ///< reason and link from cases/expected.toml if the case is expected to fail
  Duration duration{};
  std::vector<Interval> intervals;
  std::vector<StoredKernelReport> kernel_reports;
  MetricValues costs;        ///< empty unless the case measures costs
  bool has_details = false;  ///< false if an older release stored the result, without the following fields
  std::vector<StoredFinding> findings;
  std::map<std::string, std::string> known_bugs;  ///< see CaseResult
  std::vector<std::string> retry_reasons;
  uint64_t seed = 0;
  AccelAndClock accel_and_clock;
  std::string shape;         ///< the named shape of the case if its run had --shape, and otherwise empty
  bool was_cut_off = false;  ///< skipped because the run ended early
  bool is_accepted = false;  ///< an entry of an expected.toml has excused the failure
  bool failed() const { return verdict == "fail" || verdict == "error"; }
  /// True if the result says something about the kernel: it is neither a skip nor an error.
  bool has_verdict() const { return verdict == "pass" || verdict == "fail"; }
};

/// What a stored case has cost.
struct StoredTimes {
  std::string name;
  double host_seconds = 0, lab_seconds = 0;
  std::optional<double> cpu_seconds = {};  ///< of all nodes
  bool passed = true, used_kvm = false;
};

/// A case on one kernel flavour and topology. Results and times are comparable only within one key: debug
/// kernels are slower, and the topology sets the timeouts.
struct CaseKey {
  std::string name;
  std::string flavour;
  std::string topology;
  auto operator<=>(const CaseKey&) const = default;  // NOLINT: the null pointer is in generated code
};
CaseKey key_of(const StoredCase& one);
/// For results of one configuration of a nightly run: gives the earlier results the kernel names of tonight,
/// because the name of the kernel under test changes with its path and version. StoredCase::kernel is kept.
void adopt_kernel_names(std::vector<StoredCase>& earlier, const std::vector<StoredCase>& tonight);
/// Returns "CASE on FLAVOUR, TOPOLOGY", such as "Suite.Name on debug, kernel-defaults". The topology is left
/// out if the run did not force one topology on all cases.
std::string label_of(const CaseKey& key);

}  // namespace o2lab

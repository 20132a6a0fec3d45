// SPDX-License-Identifier: GPL-2.0-or-later
// The records that are read from the history database: runs, case results and kernel reports.
#pragma once

#include <compare>
#include <string>
#include <vector>

#include "judge/failure_signature.h"
#include "judge/result.h"

namespace o2lab {

/// A run in the history database.
struct StoredRun {
  std::string id;
  std::string dir;         ///< absolute; may have been deleted
  int64_t started_ns = 0;  ///< wall time
  int64_t ended_ns = 0;
  std::string started;  ///< "2026-11-22T15:50:03.123Z"
  std::string flavour;
  std::string version;
  std::string kernel_hash;
  std::string accel;
  std::string topology;
  std::string host;  ///< empty for runs stored by older versions
  std::string command;
  int64_t passed = 0;
  int64_t failed = 0;
  int64_t skipped = 0;
  bool finished = true;  ///< always true for runs stored by older versions
};

/// A kernel report of a stored case.
struct StoredReport {
  int node = 0;  ///< from 1
  std::string kind;
  ReportFingerprint fingerprint;
};

/// A kernel report and the run in which it first occurred.
struct SeenReport {
  ReportFingerprint fingerprint;
  std::string run;
  std::string started;  ///< start of that run, wall time
};

/// Result of one case in one run.
struct StoredCase {
  int64_t id = 0;
  std::string run;
  std::string started;  ///< start of the run, wall time
  int64_t started_ns = 0;
  std::string kernel;   ///< flavour and version
  std::string flavour;  ///< flavour that the case ran on
  std::string kernel_hash;
  std::string topology;
  std::string accel;
  std::string name;
  std::string folder;   ///< relative to the run directory
  std::string verdict;  ///< name_of(Verdict)
  std::string failure;  ///< name_of(FailureClass)
  std::string reason;
  std::string expected;  ///< reason and link from cases/expected.toml if the case is expected to fail
  Duration duration{};
  std::vector<Interval> intervals;
  std::vector<StoredReport> reports;
  bool failed() const { return verdict == "fail" || verdict == "error"; }
  /// True if the result says something about the kernel: it is neither a skip nor an error.
  bool has_verdict() const { return verdict == "pass" || verdict == "fail"; }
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
/// Returns a label such as "Suite.Name on debug, kernel-defaults". The topology is left out if each case
/// chose its own.
std::string label_of(const CaseKey& key);

}  // namespace o2lab

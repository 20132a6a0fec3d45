// SPDX-License-Identifier: GPL-2.0-or-later
// The stored state of a bisection, from which --resume continues.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "bugs/bug.h"
#include "judge/failure_signature.h"

namespace o2lab {

/// The exit code of a bisection or of a step that is inconclusive, as in git-bisect(1).
inline constexpr int kBisectInconclusive = 125;

/// Parameters of a bisection. They stay the same when it is resumed.
struct BisectRequest {
  std::string test;    ///< full name of the case
  std::string kernel;  ///< flavour
  std::string topology;
  std::string source;  ///< KERNEL_SRC; empty: Debian's kernel
  std::string series;
  std::string key;           ///< BisectLine::key(); --resume refuses to continue with other patches
  bool fix = false;          ///< find the patch that fixed the failure, not the one that caused it
  size_t low = 0, high = 0;  ///< numbers of patches at the two ends of the range
  bool parts_only = false;
  double confidence = 0.99;
  double background = 0;
  int64_t give_up = 100;
  Symptom symptom;  ///< patterns that identify the failure, if the user gave any
  uint64_t seed = 0;
};

struct BisectTrial {
  size_t step = 0;  ///< number of patches
  std::string verdict;
  std::string reason;
  std::string folder;  ///< relative to the directory of the run that made the trial
  double seconds = 0;
  std::optional<FailureSignature> failure = {};  ///< from bisect_signature(); empty if the trial did not fail
  std::optional<FailureSignature> retried = {};  ///< the failure of its retried attempts, if any
};

/// Writes bisect.json and bisect.log of a run directory. bisect.json is written atomically after every trial,
/// so that a bisection can be resumed wherever it was interrupted.
class BisectRecord {
 public:
  /// Starts a new record in `run_dir`.
  BisectRecord(fs::path run_dir, BisectRequest request)
      : run_dir_(std::move(run_dir)), request_(std::move(request)) {}
  /// Reads the record of an earlier run; throws an input error if there is none.
  static BisectRecord read(const fs::path& run_dir);
  /// Continues the record in another run directory.
  void move_to(const fs::path& run_dir) { run_dir_ = run_dir; }

  const BisectRequest& request() const { return request_; }
  const std::vector<BisectTrial>& trials() const { return trials_; }
  const std::map<size_t, std::string>& skipped_steps() const { return skipped_steps_; }
  /// True if any trial ran between the step with this number of patches and the good end.
  bool has_trial_nearer_good_end(size_t patches) const;
  void add(const BisectTrial& trial) { trials_.push_back(trial); }
  void skip_step(size_t step, const std::string& reason) { skipped_steps_[step] = reason; }
  void set_result(const std::string& text) { result_ = text; }
  /// Writes bisect.json. Throws an infra error.
  void save() const;
  /// Adds a line to bisect.log and prints it to stdout.
  void log(const std::string& line) const;
  nlohmann::json json() const;

 private:
  fs::path run_dir_;
  BisectRequest request_;
  std::vector<BisectTrial> trials_;
  std::map<size_t, std::string> skipped_steps_;
  std::string result_;
};

}  // namespace o2lab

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
#include "judge/accel_and_clock.h"
#include "judge/failure/failure_signature.h"

namespace o2lab {

/// The exit code of a bisection or of a step that is inconclusive, as in git-bisect(1).
inline constexpr int kBisectInconclusive = 125;

/// Parameters of a bisection. They stay the same when it is resumed.
struct BisectRequest {
  std::string case_name;  ///< full name of the case
  std::string kernel;     ///< the kernel flavour
  std::string topology;
  std::string source;  ///< the value of KERNEL_SRC; empty for Debian's kernel
  std::string series;
  std::string patches_hash;  ///< BisectSteps::patches_hash(); --resume refuses to continue with other patches
  bool searches_for_fix = false;  ///< find the patch that fixed the failure, not the one that caused it
  size_t min_patches = 0, max_patches = 0;  ///< numbers of patches at the two ends of the range
  bool only_at_part_ends = false;
  double required_confidence = 0.99;
  double background_failure_rate = 0;
  int64_t max_passes_at_bad_end = 100;
  Symptom symptom;  ///< patterns that identify the failure, if the user gave any
  uint64_t seed = 0;
  AccelAndClock accel_and_clock = {};  ///< as far as the user has given them
};

struct BisectTrial {
  size_t step = 0;  ///< the number of patches that the tested kernel had
  std::string verdict;
  std::string reason;
  std::string folder;  ///< the directory of the trial, relative to the directory of the run that made it
  double seconds = 0;
  std::optional<FailureSignature> failure = {};  ///< from bisect_signature(); empty if the trial did not fail
  /// the failure of an earlier attempt, if the trial was retried
  std::optional<FailureSignature> retried_attempt_failure = {};
};

/// Writes bisect.json and bisect.log of a run directory. bisect.json is written atomically after every trial,
/// so that a bisection can be resumed wherever it was interrupted.
class BisectRecord {
 public:
  /// Starts a new record in `run_dir`.
  BisectRecord(fs::path run_dir, BisectRequest request)
      : run_dir_(std::move(run_dir)), request_(std::move(request)) {}
  /// Reads the record of an earlier run. Throws ErrorKind::input if there is none.
  static BisectRecord read(const fs::path& run_dir);
  /// Continues the record in another run directory.
  void set_run_dir(const fs::path& run_dir) { run_dir_ = run_dir; }

  const BisectRequest& request() const { return request_; }
  const std::vector<BisectTrial>& trials() const { return trials_; }
  const std::map<size_t, std::string>& skipped_steps() const { return skipped_steps_; }
  /// True if any trial ran between the step with this number of patches and the good end.
  bool has_trial_nearer_good_end(size_t patches) const;
  void add(const BisectTrial& trial) { trials_.push_back(trial); }
  void skip_step(size_t step, const std::string& reason) { skipped_steps_[step] = reason; }
  void set_result(const std::string& text) { result_text_ = text; }
  /// Writes bisect.json. Throws ErrorKind::infra if the file cannot be written.
  void save() const;
  /// Adds a line to bisect.log and prints it to stdout.
  void log(const std::string& line) const;
  nlohmann::json json() const;

 private:
  fs::path run_dir_;
  BisectRequest request_;
  std::vector<BisectTrial> trials_;
  std::map<size_t, std::string> skipped_steps_;
  std::string result_text_;
};

}  // namespace o2lab

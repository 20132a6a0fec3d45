// SPDX-License-Identifier: GPL-2.0-or-later
// Counts the runs of `o2lab repro` and decides whether they reproduce a bug or the failure in a bundle.
#pragma once

#include <string>
#include <vector>

#include "bugs/bug.h"
#include "judge/failure/failure_signature.h"
#include "stats/failure_rate.h"

namespace o2lab {

/// Results of all runs of a bug on one kernel.
struct BugTally {
  int reproduced = 0;                 ///< runs with the symptom of the bug
  int clean = 0;                      ///< runs that passed
  int other_failures = 0;             ///< runs that failed with another symptom
  int runs_without_verdict = 0;       ///< runs without a verdict; not counted as trials
  int inconclusive_in_a_row = 0;      ///< consecutive runs without a verdict or with another symptom
  std::string symptom_line;           ///< first line that matched the symptom
  std::string first_other_failure;    ///< reason of the first failure with another symptom
  std::string first_retried_failure;  ///< first finding of an attempt that was retried
  int trials() const { return reproduced + clean + other_failures; }
  /// Returns "3 of 20 runs, 15 % [5.2 to 36 %]", with the confidence interval of failure_rate_interval_95().
  std::string text(StoppingRule sampling) const;
};

/// Decides whether a bug is reproduced. Counts the runs on the bad and the good kernel, and knows which
/// kernel needs more runs.
class BugReproduction {
 public:
  /// With `include_good_kernel`, the case also runs on the kernel without the bug. `fixed_runs` is the number
  /// of runs on each kernel, regardless of their results; 0 means until the result is clear.
  BugReproduction(Bug bug, bool include_good_kernel, int fixed_runs = 0)
      : bug_(std::move(bug)),
        includes_good_kernel_(include_good_kernel && bug_.has_good_kernel),
        fixed_runs_(fixed_runs) {}

  const Bug& bug() const { return bug_; }
  bool both() const { return includes_good_kernel_; }
  const BugTally& tally(bool bad) const { return bad ? bad_ : good_; }

  /// Counts a run and returns its result as the reports should show it: on the bad kernel, a run with the
  /// symptom counts as a pass. `run_dir` is the run directory, which has the console logs.
  CaseResult add_result(bool bad, CaseResult result, const fs::path& run_dir);
  /// True if this kernel needs another run. The bad kernel runs until the bug reproduces, and the good kernel
  /// until its first failure. Both stop after Bug::runs_needed_to_reproduce() conclusive runs.
  bool needs_another_run(bool bad) const;
  /// True if too many runs in a row on this kernel were inconclusive.
  bool has_given_up(bool bad) const { return has_given_up(bad ? bad_ : good_); }
  bool is_complete() const { return !needs_another_run(true) && !needs_another_run(false); }
  enum class Answer {
    reproduced,      ///< the bug reproduced, and the good kernel, if it ran, passed often enough
    not_reproduced,  ///< the bug did not reproduce, or the good kernel failed
    inconclusive,    ///< too few runs with a verdict
  };
  Answer answer() const;
  /// Returns one line that starts with "reproduced", "not reproduced" or "cannot tell".
  std::string verdict() const;
  /// Returns 0 if reproduced, 1 if not, and 3 if inconclusive.
  int exit_code() const;

  StoppingRule sampling() const { return fixed_runs_ > 0 ? StoppingRule::fixed : StoppingRule::outcome; }

 private:
  bool has_enough_runs(const BugTally& tally) const;
  bool has_given_up(const BugTally& tally) const;

  Bug bug_;
  bool includes_good_kernel_;
  int fixed_runs_;  ///< the number of runs on each kernel; 0 means until the result is clear
  BugTally bad_, good_;
};

/// The default number of runs for a bundle. A failure with a rate of 1/5 then reproduces with 99 %
/// probability.
inline constexpr int kDefaultBundleRuns = 21;

/// Counts runs of a bundle's case until it fails in the same way again.
class BundleReproduction {
 public:
  BundleReproduction(std::string name, FailureSignature failure)
      : case_name_(std::move(name)), failure_(std::move(failure)) {}
  void add_result(const CaseResult& result);
  /// True if no more runs are needed: the failure reproduced, or too many runs in a row were inconclusive.
  bool is_complete() const;
  /// Returns one line that starts with "reproduced", "not reproduced" or "cannot tell".
  std::string verdict() const;
  /// Returns 0 if reproduced, 1 if not, and 3 if inconclusive.
  int exit_code() const;

 private:
  std::string case_name_;
  FailureSignature failure_;
  BugTally tally_;
  std::string first_infra_error_;  ///< the first infrastructure error
  std::string new_findings_;       ///< findings of the reproduced failure that the bundle does not have
};

/// True if a bundle needs this file to run on `kernel`. Its other files only help with debugging.
bool is_required_in_bundle(const std::string& path_in_bundle, const std::string& kernel);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "bugs/bug.h"
#include "judge/failure_signature.h"
#include "stats/failure_rate.h"

namespace o2lab {

/// Results of all runs of a bug on one kernel.
struct BugTally {
  int shown = 0;
  int clean = 0;                    ///< runs that passed
  int other_failures = 0;           ///< runs that failed with another symptom
  int no_verdict = 0;               ///< runs without a verdict; not counted as trials
  int inconclusive_in_a_row = 0;    ///< consecutive runs without a verdict or with another symptom
  std::string symptom_line;         ///< first line that matched the symptom
  std::string first_other_failure;  ///< reason of the first failure with another symptom
  std::string first_retried;        ///< first finding of an attempt that was retried
  int trials() const { return shown + clean + other_failures; }
  /// "3 of 20 runs, 15 % [5.2 to 36 %]", with the interval of interval_of().
  std::string text(Sampling sampling) const;
};

/// Decides whether a bug is reproduced: counts the runs on its two kernels and says which of them needs more.
class BugTrial {
 public:
  /// `both`: run the good kernel as well. `fixed`: number of runs on each kernel, whatever they show; 0: run
  /// until there is an answer.
  BugTrial(Bug bug, bool both, int fixed = 0)
      : bug_(std::move(bug)), both_(both && bug_.has_good), fixed_(fixed) {}

  const Bug& bug() const { return bug_; }
  bool both() const { return both_; }
  const BugTally& tally(bool bad) const { return bad ? bad_ : good_; }

  /// Counts a run and returns its result for the reports. There, a run passes if it is as it should be: the
  /// bad kernel must show the bug. `run_dir`: run directory with the consoles.
  CaseResult take(bool bad, CaseResult result, const fs::path& run_dir);
  /// True if this kernel needs another run: the bad one until the bug has shown, the good one until enough
  /// clean runs or the first that is not clean. Both stop after runs_needed() runs.
  bool needs(bool bad) const;
  /// True if too many runs in a row gave no information.
  bool given_up(bool bad) const { return given_up(bad ? bad_ : good_); }
  bool answered() const { return !needs(true) && !needs(false); }
  enum class Answer {
    reproduced,  ///< the bug showed and, if the good kernel is run as well, that one was clean often enough
    not_reproduced,  ///< the bug did not show, or the good kernel was not clean
    inconclusive,    ///< too few runs with a verdict
  };
  Answer answer() const;
  /// One line: "reproduced: …", "not reproduced: …" or "cannot tell: …".
  std::string verdict() const;
  /// Exit code of the program: 0 reproduced, 1 not reproduced, 3 cannot tell.
  int exit_code() const;

  Sampling sampling() const { return fixed_ > 0 ? Sampling::fixed : Sampling::outcome; }

 private:
  bool has_enough_runs(const BugTally& tally) const;
  bool given_up(const BugTally& tally) const;

  Bug bug_;
  bool both_;
  int fixed_;  ///< runs on each kernel; 0: until there is an answer
  BugTally bad_, good_;
};

/// Default number of runs when reproducing a bundle: a failure with a rate of 1/5 shows with 99 %
/// probability.
inline constexpr int kDefaultBundleRuns = 21;

/// Counts runs of a bundle's case until it fails in the same way again.
class ReproTrial {
 public:
  ReproTrial(std::string name, FailureSignature failure)
      : name_(std::move(name)), failure_(std::move(failure)) {}
  void take(const CaseResult& result);
  /// True if no more runs are needed: the failure showed, or too many runs in a row gave no information.
  bool ended() const;
  /// One line: "reproduced: …", "not reproduced: …" or "cannot tell: …".
  std::string verdict() const;
  /// Exit code of the program: 0 reproduced, 1 not reproduced, 3 cannot tell.
  int exit_code() const;

 private:
  std::string name_;
  FailureSignature failure_;
  BugTally tally_;
  std::string first_lab_failure_;  ///< first failure of the lab itself
  std::string new_findings_;       ///< those that came with the failure and are not in the bundle
};

/// True if the bundle needs this file (by name) to run on `kernel`. All other files are only for people.
bool is_needed(const std::string& piece, const std::string& kernel);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which trial `o2lab try` runs next, and collects what the trials showed.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "commands/try/difference.h"
#include "stats/noisy_bisect.h"

namespace o2lab {

/// One run of a case on the base with the first `patches` patches.
struct PatchTrial {
  enum class Step {
    look,    ///< each case once without and once with the patches
    repeat,  ///< in pairs, a case that differed
    search,  ///< for the patch that brings a failure
  };
  std::string test;
  Step step = Step::look;
  size_t patches = 0;
  unsigned repetition = 0;  ///< the same for both trials of a pair
};

struct PatchFindings {
  std::vector<Difference> differences;
  std::vector<OneSidedFinding> one_sided;
  std::vector<std::string> compared;    ///< cases with a verdict on both sides
  std::vector<std::string> fail_alike;  ///< those of them that failed on both
  std::vector<CaseResult> unjudged;     ///< the lab failed, or the case was skipped on one side only
  std::vector<std::string> unreached;   ///< tests that fail with the patches; without, the suite ends before
  size_t not_run = 0;                   ///< cases that were left when the answer was known
  bool none_passed = false;             ///< no case or test passed on either side
  std::string first_failure;            ///< with the patches; empty if there is none
  int least_nodes = 0, most_nodes = 0;
  /// The first sure failure comes with a patch from `first_blamed` to `last_blamed`, counted from 1; 0:
  /// unknown.
  size_t first_blamed = 0, last_blamed = 0;
};

/// Decides what `o2lab try` runs next, and what the results mean. Runs nothing itself.
class PatchTrials {
 public:
  struct Options {
    size_t patches = 1;
    /// Repetitions of a case end after so many pairs; after a quarter of them if the failure never came
    /// again.
    unsigned most_pairs = 20;
    bool keep_going = false;  ///< run all cases even when one surely breaks
    uint64_t seed = 0;
  };
  /// `cases`: in the order in which they are to run.
  PatchTrials(const Options& options, const std::vector<std::string>& cases);

  /// Takes the place of the first run of this case without the patches.
  void know_without(const std::string& test, const TrialResults& results);
  /// None: nothing to run until more results are in, or nothing at all. `fits`: whether the host has room for
  /// this case now.
  std::optional<PatchTrial> next(const std::function<bool(const std::string&)>& fits = {});
  void take(const PatchTrial& trial, const TrialResults& as_run);
  /// Takes back a trial of the search whose kernel does not compile.
  void cannot_build(const PatchTrial& trial);
  bool answered() const { return running_ == 0 && !choose(); }
  PatchFindings findings() const;

  /// The failures of this case that came in every run with the patches and in none without, but are not sure
  /// yet.
  std::vector<Difference> preliminary(const std::string& test) const;
  /// The number of pairs that this case will probably take in all, if its failure rates stay as they are.
  unsigned planned_pairs(const std::string& test) const;
  /// For each case, the number of its trials that have not ended and will probably run.
  std::map<std::string, unsigned> trials_left() const;

 private:
  struct Case {
    std::string name;
    std::array<bool, 2> begun{};  ///< the first run, by side
    bool cached = false;          ///< the first run without the patches is from the cache
    std::vector<PatchRun> runs = {};
    unsigned repeats = 0;  ///< trials begun; two make a pair
    CaseDifferences found = {};
    /// Null if it has not ended.
    const TrialResults* first_run(size_t side) const;
  };

  Case& case_of(const std::string& test);
  const Case& case_of(const std::string& test) const;
  unsigned pair_limit(const Difference& difference) const;
  /// Of several cases with the same findings only one is repeated. Returns the difference of that case, if it
  /// is sure or still being repeated; null if `difference` needs repetitions of its own.
  const Difference* representative(const Difference& difference) const;
  bool needs_pairs(const Difference& difference) const;
  std::optional<PatchTrial> choose() const;
  std::optional<PatchTrial> choose_repeat(bool worse) const;
  std::optional<PatchTrial> choose_look() const;
  std::optional<PatchTrial> choose_search() const;
  void begin_search_if_sure(const Case& one);
  void take_search(const PatchTrial& trial, const TrialResults& results);
  void add_case(const Case& one, PatchFindings& out) const;
  void add_findings_of_search(const Case& one, PatchFindings& out) const;
  void add_differences(PatchFindings& out) const;

  const Options options_;
  std::vector<Case> cases_;
  std::optional<Difference> broken_;  ///< the first that surely breaks
  std::optional<NoisyBisect> search_;
  std::vector<PatchRun> search_runs_;
  unsigned searches_ = 0;
  int running_ = 0;
};

}  // namespace o2lab

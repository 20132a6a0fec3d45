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
#include "stats/cost_comparison.h"
#include "stats/noisy_bisect.h"

namespace o2lab {

/// One run of a case on the base kernel with the first `patches` patches applied.
struct PatchTrial {
  enum class Step {
    first_run,  ///< run each case once with and once without the patches
    repeat,     ///< repeat a case whose results differed, with and without the patches
    bisect,     ///< bisect the series for the patch that causes a failure
  };
  std::string case_name;
  Step step = Step::first_run;
  size_t applied_patch_count = 0;
  unsigned repetition = 0;  ///< shared by a run with the patches and its partner without
};

/// The combined results of all trials.
struct PatchFindings {
  std::vector<PatchDifference> differences;
  std::vector<SingleKernelFinding> single_kernel_findings;
  std::vector<CostComparison> costs;        ///< the costs with the patches, compared with those without
  std::vector<std::string> compared_cases;  ///< cases with a verdict both with and without the patches
  std::vector<std::string> failed_on_both;  ///< cases that failed both with and without the patches
  std::vector<CaseResult>
      results_without_verdict;  ///< infrastructure errors, and cases skipped on only one kernel
  std::vector<std::string>
      failing_tests_not_run_on_base;  ///< they fail with the patches; without, the suite ends before them
  size_t cases_not_run = 0;           ///< number of cases not yet run when `o2lab try` ended
  bool none_passed = false;           ///< no case or test passed, with or without the patches
  std::string first_failure;          ///< first failure with the patches; empty if there is none
  int min_nodes = 0, max_nodes = 0;
  /// The range of patches that contains the cause of the first confirmed regression. Patches are numbered
  /// from 1; 0 means unknown.
  size_t first_suspect_patch = 0, last_suspect_patch = 0;
};

/// Decides which trial `o2lab try` runs next, and evaluates the results. The caller runs the trials.
class PatchTrialScheduler {
 public:
  struct Options {
    size_t patches = 1;
    /// The maximum number of repetitions of one case; each is a pair of runs, with and without the patches.
    /// If the failure never recurs, only a quarter of this number is run.
    unsigned max_pairs = 20;
    bool keep_going = false;  ///< run all cases even after a confirmed regression
    uint64_t seed = 0;
  };
  /// `cases` holds the names of the cases, in the order in which they should run.
  PatchTrialScheduler(const Options& options, const std::vector<std::string>& cases);

  void add_case(const std::string& test) { cases_.push_back({.name = test}); }
  /// Adds a case that has failed elsewhere with the patches, and then again with these results.
  void add_case_after_first_run(const std::string& test, const TrialResults& results);
  /// Keeps a case from starting until release_held_cases().
  void hold_case(const std::string& test) { case_named(test).is_held = true; }
  /// Until release_held_cases(), a case is repeated only for a finding that the base has not had, and only
  /// once unless that finding recurs. An old race would otherwise use up the time of the sweep.
  void postpone_doubtful_repetitions() { is_postponing_ = true; }
  void release_held_cases();
  /// Returns true if a confirmed regression ends the run.
  bool has_final_regression() const { return regression_ && !options_.keep_going; }

  /// Uses a cached result instead of the first run of this case without the patches.
  void use_cached_base_result(const std::string& test, const TrialResults& results);
  /// Returns the next trial and marks it as running. Returns nothing if running trials must finish first, or
  /// if all trials are done. `fits` returns whether the host has the resources for the named case now.
  std::optional<PatchTrial> start_next_trial(const std::function<bool(const std::string&)>& fits = {});
  void add_result(const PatchTrial& trial, const TrialResults& results);
  /// Cancels a bisection trial because its kernel does not compile. The bisection then skips that step.
  void record_build_failure(const PatchTrial& trial);
  bool is_done() const { return running_trial_count_ == 0 && !choose_next_trial(); }
  PatchFindings findings() const;

  /// Returns the failures of this case that occurred in every run with the patches and in none without, but
  /// are not yet confirmed.
  std::vector<PatchDifference> unconfirmed_regressions(const std::string& test) const;
  /// Estimates how often this case will be repeated with and without the patches, if its failure rates stay
  /// the same.
  unsigned estimated_run_pairs(const std::string& test) const;
  /// Estimates the number of unfinished trials for each case.
  std::map<std::string, unsigned> trials_left() const;

 private:
  struct Case {
    std::string name;
    std::array<bool, 2> started{};  ///< whether the first run has started: without, with the patches
    bool cached = false;            ///< the first result without the patches came from the cache
    bool is_held = false;
    bool has_failed_twice = false;  ///< before it was added
    std::vector<PatchRun> runs = {};
    unsigned repeats = 0;  ///< number of repeated runs started, on both kernels together
    CaseDifferences found = {};
    /// Returns the results of the first run on one kernel (kWithoutPatch or kWithPatch), or null if that run
    /// has not finished.
    const TrialResults* first_run(size_t side) const;
  };

  Case& case_named(const std::string& test);
  const Case& case_named(const std::string& test) const;
  unsigned max_run_pairs_for(const PatchDifference& difference) const;
  bool is_postponed(const PatchDifference& difference) const;
  /// If several cases show the same findings, only one of them is repeated. Returns that case's difference if
  /// it is confirmed or still being repeated. Returns null if `difference` needs its own repetitions.
  const PatchDifference* same_difference_in_repeated_case(const PatchDifference& difference) const;
  bool needs_more_repetitions(const PatchDifference& difference) const;
  std::optional<PatchTrial> choose_next_trial() const;
  std::optional<PatchTrial> choose_repetition_trial(bool worse) const;
  std::optional<PatchTrial> choose_first_run() const;
  std::optional<PatchTrial> choose_bisect_trial() const;
  void start_bisect_if_confirmed(const Case& one);
  void add_bisect_result(const PatchTrial& trial, const TrialResults& results);
  void add_case_to_findings(const Case& one, PatchFindings& out) const;
  void add_findings_from_bisection(const Case& one, PatchFindings& out) const;
  void add_differences(PatchFindings& out) const;

  const Options options_;
  std::vector<Case> cases_;
  bool is_postponing_ = false;
  std::optional<PatchDifference> regression_;  ///< the first confirmed regression
  std::optional<NoisyBisect> bisection_;
  std::vector<PatchRun> bisection_runs_;
  unsigned bisection_trial_count_ = 0;
  int running_trial_count_ = 0;
};

}  // namespace o2lab

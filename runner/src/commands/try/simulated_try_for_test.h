// SPDX-License-Identifier: GPL-2.0-or-later
// Test helper that feeds simulated results to the decision logic of `o2lab try`.
#pragma once

#include <gtest/gtest.h>

#include "commands/try/patch_answer.h"

namespace o2lab {

/// Runs all trials of a plan, `labs` at a time, with results from `outcome_of`. Trials finish out of order. A
/// kernel with `not_compiling` patches fails to build.
struct SimulatedTry {
  using OutcomeFunction = std::function<TrialResults(const PatchTrial&)>;
  SimulatedTry(PatchTrialScheduler trials, const OutcomeFunction& outcome_of, size_t labs = 2,
               size_t not_compiling = 99) {
    std::vector<PatchTrial> running;
    for (size_t turn = 0; !trials.is_done(); ++turn) {
      while (running.size() < labs) {
        const std::optional<PatchTrial> trial = trials.start_next_trial();
        if (!trial) break;
        if (trial->applied_patch_count == not_compiling)
          trials.record_build_failure(*trial);
        else
          running.push_back(*trial);
      }
      if (running.empty()) break;
      const auto at = turn % 3 == 0 ? running.begin() : running.end() - 1;
      ++runs[at->case_name];
      trials.add_result(*at, outcome_of(*at));
      running.erase(at);
    }
    EXPECT_TRUE(trials.is_done());
    answer.posted_patches.titles = {"a patch"};
    answer.findings = found = trials.findings();
  }
  PatchVerdict verdict() const { return overall_patch_verdict(answer); }

  std::map<std::string, int> runs;
  PatchFindings found;
  PatchTestResult answer;
};

}  // namespace o2lab

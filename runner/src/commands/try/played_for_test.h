// SPDX-License-Identifier: GPL-2.0-or-later
// Plays made-up results to the decisions of `o2lab try`.
#pragma once

#include <gtest/gtest.h>

#include "commands/try/patch_answer.h"

namespace o2lab {

/// Works a plan off with `labs` trials at a time, the newest ending first.
struct Played {
  using World = std::function<TrialResults(const PatchTrial&)>;
  Played(PatchTrials plan_to_play, const World& world, size_t labs = 2, size_t not_compiling = 99) {
    std::vector<PatchTrial> running;
    for (size_t turn = 0; !plan_to_play.answered(); ++turn) {
      while (running.size() < labs) {
        const std::optional<PatchTrial> trial = plan_to_play.next();
        if (!trial) break;
        if (trial->patches == not_compiling)
          plan_to_play.cannot_build(*trial);
        else
          running.push_back(*trial);
      }
      if (running.empty()) break;
      const auto at = turn % 3 == 0 ? running.begin() : running.end() - 1;
      ++runs[at->test];
      plan_to_play.take(*at, world(*at));
      running.erase(at);
    }
    EXPECT_TRUE(plan_to_play.answered());
    answer.posting.titles = {"a patch"};
    answer.findings = found = plan_to_play.findings();
  }
  PatchVerdict verdict() const { return verdict_on(answer); }

  std::map<std::string, int> runs;
  PatchFindings found;
  PatchAnswer answer;
};

}  // namespace o2lab

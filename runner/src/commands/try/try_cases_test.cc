// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/try_cases.h"

#include <gmock/gmock.h>

namespace o2lab::try_cases_test {

TEST(TryCases, OrdinaryCaseThatABugNamesIsNoReproducer) {
  std::vector<Bug> bugs(2);
  bugs[0].case_name = "Bug.InBase";
  bugs[1].case_name = "Races.Contenders";
  EXPECT_THAT(reproducers_among({"Bug.Fixed", "Bug.InBase", "Races.Contenders"}, bugs),
              testing::ElementsAre("Bug.InBase"));
}

TEST(TryCases, ScenariosOfGfs2AreRedundantOnlyBesideThoseOfOcfs2) {
  const auto on_dlm = [](const char* name, const char* file_system) {
    CaseSpec out;
    out.name = name;
    out.stack = "dlm";
    out.file_system = file_system;
    return out;
  };
  std::vector<CaseSpec> scenarios{on_dlm("BusyGfs2", "gfs2"), on_dlm("MountGfs2", "gfs2")};
  EXPECT_EQ(redundant_scenarios_among(scenarios), std::set<std::string>{"MountGfs2"});
  scenarios.push_back(on_dlm("BusyDlm", "ocfs2"));
  EXPECT_EQ(redundant_scenarios_among(scenarios), (std::set<std::string>{"BusyGfs2", "MountGfs2"}));
}

TEST(TryCases, OnlyAChangeOfTheLockingCodeStartsWithTheSweep) {
  const std::vector<std::string> added{"Bug.Fixed", "Races.Sleeps"},
      cases{"Other.Case", "Bug.Fixed", "Races.Sleeps"};
  EXPECT_EQ(cases_before_sweep({"fs/dlm/lock.c", "include/linux/dlm.h"}, cases, added),
            std::set<std::string>());
  EXPECT_EQ(cases_before_sweep({"fs/dlm/lock.c", "fs/gfs2/file.c"}, cases, added),
            std::set<std::string>{"Bug.Fixed"});
}

}  // namespace o2lab::try_cases_test

// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/reproduction.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "judge/results_for_test.h"

namespace o2lab {
namespace repro_trial_test {

using testing::HasSubstr;
using testing::StartsWith;

CaseResult ended(Verdict verdict, const std::string& text = {}) {
  CaseResult out;
  out.verdict = verdict;
  if (verdict == Verdict::pass) return out;
  out.failure = verdict == Verdict::error ? FailureClass::infra : FailureClass::timeout;
  out.messages.push_back({text, "", 0});
  return out;
}

class BundleReproductionTest : public testing::Test {
 protected:
  BundleReproduction trial_{"Suite.Name", {"TIMEOUT", "waited # s for node2", ""}};
};

TEST_F(BundleReproductionTest, RunsUntilTheSameFailure) {
  for (int run = 0; run < 3; ++run) {
    EXPECT_FALSE(trial_.is_complete());
    trial_.add_result(ended(Verdict::pass));
  }
  EXPECT_EQ(trial_.exit_code(), 1);
  EXPECT_THAT(trial_.verdict(), StartsWith("not reproduced: Suite.Name failed by TIMEOUT: waited"));
  trial_.add_result(ended(Verdict::fail, "waited 12 s for node2"));
  EXPECT_TRUE(trial_.is_complete());
  EXPECT_EQ(trial_.exit_code(), 0);
  EXPECT_THAT(trial_.verdict(), StartsWith("reproduced: "));
  EXPECT_THAT(trial_.verdict(), HasSubstr(": 1 of 4 runs, 25 % ["));
}

TEST_F(BundleReproductionTest, GivesUpAfterOtherFailures) {
  for (int run = 0; run < 3; ++run) trial_.add_result(ended(Verdict::fail, "another"));
  EXPECT_TRUE(trial_.is_complete());
  EXPECT_EQ(trial_.exit_code(), 1);
  EXPECT_THAT(trial_.verdict(), HasSubstr("3 with another failure: TIMEOUT: another"));
}

TEST_F(BundleReproductionTest, LabErrorsAreInconclusive) {
  for (int run = 0; run < 3; ++run) trial_.add_result(ended(Verdict::error, "no space"));
  EXPECT_TRUE(trial_.is_complete());
  EXPECT_EQ(trial_.exit_code(), 3);
  EXPECT_EQ(trial_.verdict(), "cannot tell: the lab failed: INFRA: no space");
}

TEST(BundleReproduction, DifferentTextAtTheSameScriptLineCountsAsReproduced) {
  const auto saw = [](const char* seen) {
    return recorded("A.a", [&](CaseRecord& record) { record_script_failure(record, 7, seen); });
  };
  BundleReproduction trial("A.a", signature_of(saw("file120 is not listed")));
  trial.add_result(saw("file137 is not listed"));
  EXPECT_EQ(trial.exit_code(), 0);
  EXPECT_THAT(trial.verdict(), HasSubstr("new in this run: file137"));
}

TEST(ReproPieces, DebuggingFilesAreOptional) {
  for (const std::string kernel : {"lab", "debug"}) {
    const std::string folder = "build/kernel/" + kernel + "/";
    EXPECT_TRUE(is_required_in_bundle(folder + "vmlinux", kernel)) << kernel;
    EXPECT_TRUE(is_required_in_bundle(folder + "modules.erofs", kernel)) << kernel;
    EXPECT_FALSE(is_required_in_bundle(folder + "vmlinux.debug", kernel)) << kernel;
    EXPECT_FALSE(is_required_in_bundle(folder + "modules/ocfs2.ko", kernel)) << kernel;
    EXPECT_FALSE(is_required_in_bundle(folder + "config", kernel)) << kernel;
  }
  EXPECT_TRUE(is_required_in_bundle("build/image/default/root.erofs", "lab"));
  EXPECT_FALSE(is_required_in_bundle("case/node1.vmcore", "lab"));
}

}  // namespace repro_trial_test
}  // namespace o2lab

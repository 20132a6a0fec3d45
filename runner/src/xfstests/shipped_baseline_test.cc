// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/shipped_baseline.h"

#include <gmock/gmock.h>

#include "base/files/paths.h"
#include "bugs/bug.h"

namespace o2lab::shipped_baseline_test {

using Outcome = XfstestOutcome::Kind;

TEST(ShippedBaselines, AllFixesAndNoFixesGiveTheRecordedOutcomes) {
  const ShippedXfstestsBaselines shipped(repository_root());
  std::set<std::string> all, unfixed;
  for (const Bug& bug : load_valid_bugs(repository_root())) {
    if (bug.is_unfixed) unfixed.insert(bug.id);
    if (bug.is_unfixed || !bug.fix_number.empty()) all.insert(bug.id);
  }
  EXPECT_TRUE(shipped.for_kernel_with(unfixed) == shipped.patched());
  const XfstestsBaseline without_fixes = shipped.for_kernel_with(all);
  for (const auto& [name, outcome] :
       parse_xfstests_baseline(read_file(repository_root() / kUnpatchedXfstestsBaseline), "file"))
    EXPECT_TRUE(without_fixes.at(name) == outcome) << name.test << ": the note must name the bug";
}

TEST(ShippedBaselines, AMissingFixExcusesOnlyItsOwnTests) {
  const XfstestsBaseline baseline =
      ShippedXfstestsBaselines(repository_root()).for_kernel_with({"seek-at-negative-offset"});
  EXPECT_EQ(baseline.at({"o2cb", "generic/448"}).kind, Outcome::fail);
  EXPECT_EQ(baseline.at({"o2cb", "generic/420"}).kind, Outcome::pass);
  EXPECT_FALSE(baseline.contains({"o2cb", "generic/001"}));
}

TEST(ShippedBaselines, SymlinkMembershipHasTheOutcomesOfO2cb) {
  const ShippedXfstestsBaselines shipped(repository_root());
  EXPECT_EQ(shipped.patched().at({"symlink", "generic/448"}).kind, Outcome::pass);
  EXPECT_EQ(shipped.for_kernel_with({"seek-at-negative-offset"}).at({"symlink", "generic/448"}).kind,
            Outcome::fail);
  EXPECT_THAT(shipped.bugs_that_hang({"symlink", "generic/731"}), testing::SizeIs(1));
}

TEST(ShippedBaselines, ASlowOrFailingTestIsNoKnownHang) {
  const ShippedXfstestsBaselines shipped(repository_root());
  EXPECT_THAT(shipped.bugs_that_hang({"o2cb", "generic/731"}),
              testing::ElementsAre("aborted-journal-blocks-cluster"));
  for (const char* test : {"generic/371", "generic/448"})
    EXPECT_THAT(shipped.bugs_that_hang({"o2cb", test}), testing::IsEmpty());
}

}  // namespace o2lab::shipped_baseline_test

// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/markdown.h"

#include <gmock/gmock.h>

#include "report/example_run_for_test.h"

namespace o2lab::markdown_test {

using testing::HasSubstr;

TEST(Markdown, HasTotalsFailuresAndSkips) {
  const std::string text = markdown_summary(example_run());
  EXPECT_THAT(text, testing::StartsWith("## o2lab: 2 passed, 3 failed, 1 skipped\n"));
  EXPECT_THAT(text, HasSubstr("\n- `Fencing.NodeThatLosesOnlyItsHeartbeatDisk`: `KERNEL: "));
  EXPECT_THAT(text, HasSubstr("\n- 1 case: `needs kernel flavour debug`\n"));
}

TEST(Markdown, MessageStaysInsideItsCodeSpan) {
  RunResult run = example_run();
  run.unfinished = "a` <img src=x> @all\n# heading";
  const std::string text = markdown_summary(run);
  EXPECT_THAT(text, HasSubstr("\n- `the run did not finish: a' <img src=x> @all"));
  EXPECT_THAT(text, testing::Not(HasSubstr("\n# heading")));
}

TEST(Markdown, ListsAtMostFiftyFailures) {
  RunResult run;
  CaseResult failed;
  failed.verdict = Verdict::fail;
  run.cases.assign(60, failed);
  EXPECT_THAT(markdown_summary(run), HasSubstr("\n- and 10 more\n"));
}

}  // namespace o2lab::markdown_test

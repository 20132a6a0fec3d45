// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/omissions.h"

#include <gmock/gmock.h>

#include "judge/unchecked_metrics.h"
#include "report/formats/console_summary.h"
#include "report/formats/junit.h"
#include "report/formats/ktap.h"
#include "report/formats/markdown.h"
#include "report/text/unchecked_text.h"

namespace o2lab::omissions_test {

CaseResult case_that_omits(const std::string& name, const std::vector<std::string>& steps) {
  CaseResult out;
  out.name = name;
  for (const std::string& step : steps) out.add_metric(std::string(kOmittedStepPrefix) + step, 1);
  count_omitted_steps(out, {});
  return out;
}

TEST(Omissions, OnlyTheNumberOfStepsIsStored) {
  EXPECT_THAT(case_that_omits("A", {"one", "two"}).facts,
              testing::ElementsAre(testing::Pair(unchecked_metric::kSteps, 2)));
  EXPECT_EQ(unchecked_text({case_that_omits("A", {})}), "");
}

TEST(Omissions, ReportsSayWhatWasNotChecked) {
  RunResult run;
  run.cases = {case_that_omits("A", {"one", "two"}), case_that_omits("A", {"one", "two"}),
               case_that_omits("B", {"one"})};
  KernelBuild kernel;
  kernel.info = {{"present_fixes", {"0001"}},
                 {"left_out_fixes", {{{"number", "0001"}}, {{"number", "0002"}}}}};
  for (CaseResult& one : run.cases) {
    count_left_out_fixes(one, kernel);
    one.add_metric(unchecked_metric::kDrawnOperations, 100);
  }
  run.cases[0].add_metric(unchecked_metric::kRemovedOperations, 60);
  run.cases[1].add_metric(unchecked_metric::kVolumes, 2);
  const std::string text =
      "3 steps and 20.0 % of the random operations were omitted for known bugs; the kernel lacks 1 requested fix; fsck could not check 2 volumes";
  EXPECT_EQ(unchecked_text(run.cases), text);
  EXPECT_THAT(markdown_summary(run), testing::HasSubstr("Not checked: " + text));
  EXPECT_THAT(console_summary(run, "/run", {}), testing::HasSubstr("\nunchecked 3 steps"));
  EXPECT_THAT(results_as_ktap(run), testing::HasSubstr("\n# not checked: " + text + "\n"));
  EXPECT_THAT(junit_xml(run, "/run"), testing::HasSubstr("name=\"unchecked\" value=\"" + text));
}

}  // namespace o2lab::omissions_test

// SPDX-License-Identifier: GPL-2.0-or-later
// The kernel and the cluster set-up in the first line, the summary and the reports of a run.
#include "run/first_lines.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/topology.h"
#include "report/formats/console_summary.h"
#include "report/formats/junit.h"
#include "report/formats/ktap.h"
#include "report/html/html.h"

namespace o2lab {
namespace first_lines_test {

using testing::HasSubstr;
using testing::Not;

const std::string kPatched = "Debian 6.12.122 + 53 fixes + 30 membership patches";
const std::string kUnpatched = "Debian 6.12.122, unpatched";
const std::string kO2cb = "ocfs2 on o2cb, heartbeat threshold 31, idle timeout 30 s";

CaseResult case_on(const char* name, const char* kernel, const std::string& description) {
  Topology topology;
  topology.dead_threshold = 31;
  topology.idle_timeout = 30s;
  CaseResult result;
  result.suite = "A";
  result.name = name;
  result.flavour = kernel;
  result.kernel_description = description;
  result.cluster = cluster_settings(topology, 2);
  return result;
}

RunResult run_of(std::vector<CaseResult> cases) {
  RunResult run;
  run.kernel = {"stock", "6.12.122+deb12-amd64", "", {"a.patch", "b.patch"}, "", kPatched};
  run.accel = "tcg";
  run.cases = std::move(cases);
  return run;
}

TEST(FirstLines, NameKernelFileSystemStackAndTimeouts) {
  EXPECT_EQ(format_run_header("r", run_of({case_on("a", "stock", kPatched)})),
            "o2lab: r, kernel patched (" + kPatched + "), " + kO2cb + ", tcg\n");
}

TEST(FirstLines, KernelOfAScriptReplacesTheKernelOfTheRun) {
  const RunResult run = run_of({case_on("a", "debian", kUnpatched)});
  for (const std::string& text : {format_run_header("r", run), console_summary(run, "r")}) {
    EXPECT_THAT(text, HasSubstr("debian (" + kUnpatched + ")"));
    EXPECT_THAT(text, Not(HasSubstr("kernel patched")));
  }
}

TEST(FirstLines, NameTheCasesThatDiffer) {
  RunResult run = run_of({case_on("odd", "debian", kUnpatched), case_on("a", "stock", kPatched),
                          case_on("b", "stock", kPatched), case_on("c", "stock", kPatched)});
  run.cases[1].cluster->other_stack = "gfs2 on dlm, token 3 s, tcp";
  EXPECT_EQ(format_run_header("r", run), "o2lab: r, kernel patched (" + kPatched + "), " + kO2cb + ", tcg\n" +
                                             "o2lab: for A.odd: kernel debian (" + kUnpatched + ")\n" +
                                             "o2lab: for A.a: gfs2 on dlm, token 3 s, tcp\n");
  EXPECT_THAT(console_summary(run, "r"),
              HasSubstr("kernel    patched (" + kPatched + "), for 3 cases\n          debian (" + kUnpatched +
                        "), for A.odd\ncluster   " + kO2cb + ", for 3 cases\n"));
}

TEST(FirstLines, NameBothKernelsOfAComparison) {
  EXPECT_EQ(
      format_run_header("r", run_of({case_on("a", "stock", kPatched), case_on("a", "debian", kUnpatched)})),
      "o2lab: r, kernels patched (" + kPatched + ") and debian (" + kUnpatched + "), " + kO2cb + ", tcg\n");
}

TEST(FirstLines, EveryReportOfAStoredRunHasTheSameFacts) {
  const auto run = nlohmann::json(run_of({case_on("a", "debian", kUnpatched)})).get<RunResult>();
  EXPECT_EQ(run.kernel.description, kPatched);
  for (const std::string& text : {console_summary(run, "r"), junit_xml(run), results_as_ktap(run),
                                  index_html(run, std::vector<CaseEvents>(1), {})}) {
    EXPECT_THAT(text, HasSubstr(kUnpatched));
    EXPECT_THAT(text, HasSubstr(kO2cb));
  }
}

TEST(FirstLines, RunOfAnEarlierReleaseShowsItsNumberOfPatches) {
  RunResult run = run_of({case_on("a", "stock", "")});
  run.kernel.description.clear();
  run.cases[0].cluster->stack_name.clear();
  EXPECT_THAT(console_summary(run, "r"),
              HasSubstr("kernel    patched (6.12.122+deb12-amd64 + 2 patches)\ncluster   " + kO2cb + "\n"));
}

}  // namespace first_lines_test
}  // namespace o2lab

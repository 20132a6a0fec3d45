// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/columns.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <cmath>

#include "report/formats/junit.h"

namespace o2lab {
namespace columns_test {

std::string row_text(const std::vector<CaseResult>& cases) {
  std::string out;
  for (const CaseTableColumn& column : non_empty_table_columns(cases))
    out += fmt::format("{}={};", column.title, column.text(cases[0]));
  return out;
}

TEST(Columns, ColumnAppearsOnlyIfACaseHasAValue) {
  std::vector<CaseResult> cases(2);
  cases[0].nodes = 3;
  cases[0].ended += 2s;
  EXPECT_EQ(row_text(cases), "Nodes=3;Lab time=2.00 s;");
  cases[1].add_metric("node_cpu_seconds", 1.5);
  EXPECT_EQ(row_text(cases), "Nodes=3;Lab time=2.00 s;Node CPU=;");
  EXPECT_THAT(row_text({cases[1]}), testing::EndsWith("Node CPU=1.50 s;"));
}

TEST(Columns, CostShowsTheCountsPerOperation) {
  CaseResult one;
  one.facts = {{"disk_writes_per_op", 3}, {"disk_flushes_per_op", 2}, {"messages_per_op", 0.5}};
  EXPECT_THAT(row_text({one}), testing::EndsWith("Cost=3.00 / 2.00 / 0.50;"));
}

TEST(Columns, MeasurementIsStoredAndAppearsInJunit) {
  RunResult run;
  CaseResult& one = run.cases.emplace_back();
  one.add_metric("peak_mib", 12.5);
  one.add_metric("no_number", std::nan(""));
  EXPECT_EQ(nlohmann::json(one)["facts"].dump(), R"({"peak_mib":12.5})");
  EXPECT_EQ(nlohmann::json(one).get<CaseResult>(), one);
  EXPECT_THAT(junit_xml(run), testing::HasSubstr(R"(<property name="peak_mib" value="12.5")"));
}

}  // namespace columns_test
}  // namespace o2lab

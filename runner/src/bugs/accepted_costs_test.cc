// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/accepted_costs.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"

namespace o2lab::accepted_costs_test {

using testing::HasSubstr;

class AcceptedCostsTest : public testing::Test {
 protected:
  AcceptedCosts read(const std::string& metric_and_limit) {
    fs::create_directories(dir_.path() / "cases/cost");
    write_file(dir_.path() / "cases/cost/accepted.toml",
               "\n[[accepted]]\ncase = 'Cost.A'\nfix = '0062'\nreason = 'why'\n" + metric_and_limit);
    return AcceptedCosts(dir_.path());
  }
  static std::string fix_for(const AcceptedCosts& accepted, const CostMetric& metric, double base,
                             double value, const std::string& case_name = "Cost.A") {
    CostComparison cost{
        .case_name = case_name, .metric = metric, .base = base, .value = value, .grown = true};
    accepted.apply_to(cost);
    return cost.accepted_for_fix;
  }
  const std::string three_writes_ = "metric = 'disk_writes_per_op'\nmax_value = 3";
  const TemporaryDir dir_{testing::TempDir()};
};

TEST_F(AcceptedCostsTest, AcceptsOneCountOfOneCaseUpToItsLimit) {
  const AcceptedCosts accepted = read(three_writes_);
  EXPECT_EQ(fix_for(accepted, kDiskWritesPerOp, 1, 3), "0062");
  EXPECT_EQ(fix_for(accepted, kDiskWritesPerOp, 1, 3.1), "");
  EXPECT_EQ(fix_for(accepted, kMessagesPerOp, 1, 3), "");
  EXPECT_EQ(fix_for(accepted, kDiskWritesPerOp, 1, 3, "Cost.B"), "");
}

TEST_F(AcceptedCostsTest, AcceptsATimingUpToAFactor) {
  const AcceptedCosts accepted = read("metric = 'ops_per_second'\nmax_factor = 2.5");
  EXPECT_EQ(fix_for(accepted, kOpsPerSecond, 100, 40), "0062");
  EXPECT_EQ(fix_for(accepted, kOpsPerSecond, 100, 39), "");
}

TEST_F(AcceptedCostsTest, AppliesOnlyIfTheFixIsADifferenceBetweenTheKernels) {
  KernelBuild with, without;
  with.info = nlohmann::json::parse(R"({"patches": [{"name": "0062-sync.patch"}]})");
  without.info = nlohmann::json::parse(R"({"patches": [{"name": "0009-time.patch"}]})");
  const auto fix_between = [&](const KernelBuild& kernel, const KernelBuild& base) {
    AcceptedCosts accepted = read(three_writes_);
    accepted.keep_fixes_added_by(kernel, base);
    return fix_for(accepted, kDiskWritesPerOp, 1, 3);
  };
  EXPECT_EQ(fix_between(with, without), "0062");
  EXPECT_EQ(fix_between(with, with), "");
  EXPECT_EQ(fix_between(without, without), "");
}

TEST_F(AcceptedCostsTest, RejectsInvalidEntries) {
  const auto error_of = [&](const std::string& text) { return input_error_of([&] { read(text); }); };
  EXPECT_THAT(error_of("metric = 'writes'"),
              HasSubstr("accepted.toml:2: metric: unknown name: use disk_writes"));
  EXPECT_THAT(error_of("metric = 'ops_per_second'\nmax_value = 3"), HasSubstr("max_value: unknown key"));
  for (const std::string limit : {"", "max_value = '3'", "max_value = inf", "max_value = -1"})
    EXPECT_THAT(error_of("metric = 'messages_per_op'\n" + limit), HasSubstr("max_value = NUMBER is missing"));
}

}  // namespace o2lab::accepted_costs_test

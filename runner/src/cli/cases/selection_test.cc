// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cases/selection.h"

#include <gmock/gmock.h>

#include "base/error.h"
#include "base/files/temporary_dir.h"

namespace o2lab {
namespace selection_test {

bool register_test_case(const char* name, bool real_time) {
  CaseSpec spec;
  spec.suite = "SelectionTest";
  spec.name = name;
  spec.real_time = real_time;
  return register_case(spec, nullptr, {});
}

std::string topology_for(const std::string& name, const char* clock, const char* selection = "lab-test") {
  static const bool added = register_test_case("Case", false) && register_test_case("Script", true);
  EXPECT_TRUE(added);
  RunOptions run;
  run.clock = parse_clock_speed(clock);
  return default_topology({{"SelectionTest." + name}, selection, {}, {}}, run);
}

TEST(DefaultTopology, UsesKernelTimeoutsIfIdleTimeIsSkipped) {
  EXPECT_EQ(topology_for("Case", "auto"), "auto");
  EXPECT_EQ(topology_for("Case", "real"), "");
  EXPECT_EQ(topology_for("Script", "auto"), "") << "a script waits in real time";
}

TEST(DefaultTopology, DoesNotDependOnTheOtherCases) {
  const std::string together = topology_for("*", "auto");
  for (const auto& [name, topology] :
       {std::pair("Case", "kernel-defaults"), std::pair("Script", "three-node")})
    for (const std::string& of_run : {together, topology_for(name, "auto")})
      EXPECT_EQ(effective_topology_name(find_case(std::string("SelectionTest.") + name)->spec, of_run),
                topology);
}

TEST(DefaultTopology, DoesNotDependOnTheAccelerator) {
  topology_for("Case", "auto");  // registers the case
  for (const Accel accel : {Accel::automatic, Accel::kvm, Accel::tcg}) {
    RunOptions run;
    run.accel = accel;
    EXPECT_EQ(default_topology({{"SelectionTest.Case"}, "lab-test", {}, {}}, run), "auto");
  }
}

TEST(DefaultTopology, UsesKernelTimeoutsForTheNightlySelection) {
  EXPECT_EQ(topology_for("Script", "real", "nightly"), "kernel-defaults");
}

TEST(SmokeSelection, HasItsCasesTheirVariantsAndCasesGivenByFullName) {
  const auto is_selected = [](const char* name, std::vector<std::string> patterns) {
    RegisteredCase one;
    one.spec.suite = "SharedChanges";
    one.spec.name = name;
    return is_case_selected({std::move(patterns), "smoke", {}, {}}, one);
  };
  EXPECT_TRUE(is_selected("RightsAndTimes", {}));
  EXPECT_TRUE(is_selected("RightsAndTimes/dlm", {}));
  EXPECT_FALSE(is_selected("RightsAndTimes", {"Fencing.*"}));
  EXPECT_FALSE(is_selected("Other", {"SharedChanges.*"}));
  EXPECT_TRUE(is_selected("Other", {"SharedChanges.Other"}));
}

TEST(LabTestSelection, OmitsCasesOfTheTableUnlessAPatternIsGiven) {
  const auto is_selected = [](const char* name, const char* selection, std::vector<std::string> patterns) {
    RegisteredCase one;
    one.spec.suite = "S";
    one.spec.name = name;
    return is_case_selected({std::move(patterns), selection, {}, {}, {}, {}, {"S.Omitted"}}, one);
  };
  EXPECT_FALSE(is_selected("Omitted", "lab-test", {}));
  EXPECT_TRUE(is_selected("New", "lab-test", {}));
  EXPECT_TRUE(is_selected("Omitted", "lab-test", {"S.*"}));
  for (const char* selection : {"standard", "all", "nightly"})
    EXPECT_TRUE(is_selected("Omitted", selection, {})) << selection;
}

TEST(LabTestSelection, ReportsHowManyCasesItOmits) {
  topology_for("Case", "auto");  // registers the case
  const auto report = [](const char* selection, std::vector<std::string> patterns) {
    testing::internal::CaptureStderr();
    report_omitted_cases({std::move(patterns), selection, {}, {}, {}, {}, {"SelectionTest.Case"}});
    return testing::internal::GetCapturedStderr();
  };
  EXPECT_THAT(report("lab-test", {}), testing::HasSubstr("omits 1 standard cases: --selection standard"));
  EXPECT_EQ(report("lab-test", {"SelectionTest.*"}), "");
  EXPECT_EQ(report("smoke", {}), "");
}

TEST(LabTestTable, IsOptionalAndMustBeWellFormed) {
  const TemporaryDir dir{testing::TempDir()};
  EXPECT_THAT(cases_omitted_from_lab_test(dir.path()), testing::IsEmpty());
  const fs::path table = dir.path() / "cases/selection/lab-test.tsv";
  fs::create_directories(table.parent_path());
  write_file(table, "\xef\xbb\xbf# case\r\nS.A\tlab-test\t1\tsmoke\r\n\r\nS.B\tstandard");
  EXPECT_THAT(cases_omitted_from_lab_test(dir.path()), testing::ElementsAre("S.B"));
  write_file(table, "S.A\tlab-test\nS.B\tnightly\n");
  EXPECT_THAT([&] { cases_omitted_from_lab_test(dir.path()); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("lab-test.tsv:2: expected CASE")));
}

}  // namespace selection_test
}  // namespace o2lab

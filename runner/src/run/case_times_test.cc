// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/case_times.h"

#include <gmock/gmock.h>

#include "base/error.h"
#include "base/temporary_dir.h"
#include "worker/lab_context.h"

namespace o2lab::case_times_test {

using testing::ElementsAre;
using testing::IsEmpty;

CaseTimesByName read(const std::string& text) {
  const TemporaryDir dir{testing::TempDir()};
  fs::create_directory(dir.path() / "cases");
  write_file(dir.path() / "cases/times.tsv", text);
  return read_case_times(dir.path());
}

RunResult run_of(const char* accel, Duration lab_time, double cpu_seconds) {
  RunResult run;
  run.accel = accel;
  CaseResult& one = run.cases.emplace_back();
  one.suite = "S";
  one.name = "Busy";
  one.ended = one.started + lab_time;
  one.add_metric("node_cpu_seconds", cpu_seconds);
  return run;
}

TEST(CaseTimes, ReadsATableSavedOnWindows) {
  const CaseTimesByName times = read("\xEF\xBB\xBF# comment\r\n\r\nS.A\t3\t185.5\t12");
  ASSERT_EQ(times.size(), 1U);
  EXPECT_EQ(times.at("S.A").nodes, 3);
  EXPECT_EQ(times.at("S.A").lab_seconds, 185.5);
  EXPECT_EQ(times.at("S.A").cpu_seconds, 12);
  EXPECT_THAT(read_case_times("/nonexistent"), IsEmpty());
}

TEST(CaseTimes, RefusesAMalformedLine) {
  for (const std::string line : {"S.A 3 1", "S.A 3 1 2 4", "S.A 3 1,5 2", "S.A 3 -1 2", "S.A 3 nan 2"})
    EXPECT_THAT([&] { read("#\n" + line); },
                testing::ThrowsMessage<Error>(testing::HasSubstr("times.tsv:2: expected CASE")));
}

TEST(CaseTimes, KvmIsForCasesThatComputeMoreThanTheyWait) {
  EXPECT_THAT(cases_faster_with_kvm({{"S.Waits", {3, 185, 12}}, {"S.Busy", {3, 60, 50}}}, {}),
              ElementsAre("S.Busy"));
}

TEST(CaseTimes, AreMeasuredInTheNewestRunWithTcg) {
  const CaseTimes times =
      times_measured_in({run_of("kvm", 9s, 1), run_of("tcg", 60s, 50), run_of("tcg", 70s, 5)}).at("S.Busy");
  EXPECT_EQ(times.lab_seconds, 60);
  EXPECT_EQ(times.cpu_seconds, 50);
}

TEST(CaseTimes, RecentRunsIncludeTheListedEarlierOnes) {
  const TemporaryDir dir{testing::TempDir()};
  fs::create_directory(dir.path() / "20300103");
  write_file(dir.path() / "earlier-runs", "../z/20300101\n../a/20300102\n");
  EXPECT_THAT(recent_run_dirs(dir.path()), ElementsAre(dir.path() / "20300103", dir.path() / "../a/20300102",
                                                       dir.path() / "../z/20300101"));
}

TEST(CaseTimes, CaseThatWasSlowerWithKvmReturnsToTcg) {
  const CaseTimesByName times{{"S.Busy", {3, 60, 50}}};
  EXPECT_THAT(cases_faster_with_kvm(times, {run_of("kvm", 20s, 5)}), ElementsAre("S.Busy"));
  RunResult mixed = run_of("kvm+tcg", 58s, 5);
  mixed.cases[0].add_metric(kUsedKvmMetric, 1);
  EXPECT_THAT(cases_faster_with_kvm(times, {mixed}), IsEmpty());
}

}  // namespace o2lab::case_times_test

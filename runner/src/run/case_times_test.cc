// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/case_times.h"

#include <gmock/gmock.h>

#include "base/error.h"
#include "base/files/temporary_dir.h"
#include "campaign/fuzz_trials.h"
#include "caseapi/case_stacks.h"
#include "history/history.h"
#include "report/example_run_for_test.h"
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

StoredTimes run_of(const std::string& accel, Duration lab_time, double cpu_seconds) {
  return {.name = "S.Busy",
          .lab_seconds = to_seconds(lab_time),
          .cpu_seconds = cpu_seconds,
          .used_kvm = accel == "kvm"};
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

TEST(CaseTimes, CaseWithoutARecordGetsTheTimeOfItsRelatives) {
  const TemporaryDir dir{testing::TempDir()};
  fs::create_directory(dir.path() / "cases");
  write_file(dir.path() / "cases/times.tsv",
             "S.A 1 0 10\nS.B 1 0 20\nS.C/dlm 1 0 90\nSS.A 1 0 2\nT.A 1 0 4\n");
  const RecordedTimes times(dir.path(), dir.path() / "history.db", "", "");
  EXPECT_EQ(times.expected_duration("S.A/dlm"), 10s);
  EXPECT_EQ(times.expected_duration("S.C/lvm"), 90s);
  EXPECT_EQ(times.expected_duration("S.New"), 20s);
  EXPECT_EQ(times.expected_duration("New.A"), 0s);
  EXPECT_EQ(times.duration_for_planning("New.A"), 10s);
  EXPECT_FALSE(times.expected_durations().contains("S.New")) << "an estimate is not a record";
}

TEST(CaseTimes, TableIsScaledToTheSpeedInTheHistory) {
  const TemporaryDir dir{testing::TempDir()};
  fs::create_directory(dir.path() / "cases");
  RunResult run = example_run();
  run.cases.clear();
  std::string table = "S.NotRun 1 0 7\n";
  for (int i = 0; i < 10; ++i) {
    CaseResult& one = run.cases.emplace_back();
    one.suite = "S";
    one.name = fmt::format("Case{}/dlm", i);
    one.host_time = 30s;
    table += fmt::format("S.Case{} 1 0 10\n", i);
  }
  write_file(dir.path() / "cases/times.tsv", table);
  RunHistory(dir.path() / "history.db").add(run, dir.path() / run.id);
  EXPECT_EQ(RecordedTimes(dir.path(), dir.path() / "history.db", "", "").expected_duration("S.NotRun"), 21s);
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

TEST(CaseTimes, FuzzerGetsKvmAndTwoCpusOnlyIfKvmWorks) {
  const TemporaryDir dir{testing::TempDir()};
  fs::create_directories(dir.path() / "build/kernel/lab");
  for (const char* file : {"vmlinux", "modules.erofs", "release", "build.json"})
    write_file(dir.path() / "build/kernel/lab" / file, "{}");
  const std::string name = kFuzzSearchCase + register_fuzz_cases("ocfs2");
  RunOptions options;
  options.repository = options.results_dir = dir.path();
  const auto cpus_with = [&](Accel accel) {
    options.probed_accel = {accel, ""};
    choose_accelerators(options);
    return topology_of_case(find_case(name)->spec, "").vcpus;
  };
  EXPECT_EQ(cpus_with(Accel::tcg), 1);
  EXPECT_EQ(cpus_with(Accel::kvm), 2);
  EXPECT_TRUE(options.kvm_cases.value().contains(name));
}

TEST(CaseTimes, CaseThatWasSlowerWithKvmReturnsToTcg) {
  const CaseTimesByName times{{"S.Busy", {3, 60, 50}}};
  EXPECT_THAT(cases_faster_with_kvm(times, {run_of("kvm", 20s, 5)}), ElementsAre("S.Busy"));
  EXPECT_THAT(cases_faster_with_kvm(times, {run_of("kvm", 58s, 5)}), IsEmpty());
}

}  // namespace o2lab::case_times_test

// SPDX-License-Identifier: GPL-2.0-or-later
#include "history/history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <thread>

#include "base/error.h"
#include "base/files/paths.h"
#include "judge/unchecked_metrics.h"
#include "report/events/run_events.h"
#include "report/example_run_for_test.h"
#include "report/write.h"

namespace o2lab {
namespace history_test {

using testing::ElementsAre;
using testing::SizeIs;

class HistoryTest : public testing::Test {
 protected:
  ~HistoryTest() override { fs::remove_all(dir_); }
  RunResult run(int number) {
    RunResult out = example_run();
    out.id = fmt::format("2026112{}T155003Z-3f9a", number);
    out.started += number * 24h;
    return out;
  }
  bool add(RunHistory& history, const RunResult& run) { return history.add(run, dir_ / run.id); }
  fs::path dir_ = make_runtime_dir();
  fs::path file_ = dir_ / "sub" / "history.db";
};

TEST_F(HistoryTest, StoresWhatWasNotChecked) {
  RunHistory history(file_);
  RunResult partial = run(2);
  partial.cases[0].facts = {{unchecked_metric::kSteps, 2}, {unchecked_metric::kDrawnOperations, 100}};
  partial.cases[1].facts = {{unchecked_metric::kSteps, 1},
                            {unchecked_metric::kDrawnOperations, 100},
                            {unchecked_metric::kRemovedOperations, 50},
                            {unchecked_metric::kVolumes, 2},
                            {unchecked_metric::kFixes, 1}};
  add(history, run(1));
  add(history, partial);
  EXPECT_EQ(history.unchecked_text_of(history.cases("*", run(1).id)), "");
  EXPECT_EQ(
      history.unchecked_text_of(history.cases("*", partial.id)),
      "3 steps and 25.0 % of the random operations were omitted for known bugs; the kernel lacks 1 requested fix; fsck could not check 2 volumes");
}

TEST_F(HistoryTest, StoresARun) {
  RunHistory history(file_);
  EXPECT_TRUE(add(history, run(1)));
  const auto cases = history.cases("Fencing.NodeThat*");
  ASSERT_THAT(cases, SizeIs(1));
  EXPECT_EQ(cases[0].name, "Fencing.NodeThatLosesOnlyItsHeartbeatDisk");
  EXPECT_EQ(cases[0].verdict, "fail");
  EXPECT_TRUE(cases[0].failed());
  EXPECT_EQ(cases[0].kernel, "lab 6.1.192-o2lab");
  EXPECT_EQ(cases[0].duration, 25s);
  EXPECT_EQ(cases[0].intervals, run(1).cases[2].intervals);
}

double host_seconds_of(RunHistory& history, const std::string& name) {
  for (const StoredTimes& one : history.recent_times("lab", "three-node"))
    if (one.name == name) return one.host_seconds;
  return 0;
}

TEST_F(HistoryTest, KeepsFindingsAndTheCommitWhenCopiedAndPruned) {
  RunHistory history(file_);
  RunResult last = run(3);
  last.kernel.commit = "abc";
  last.cases[2].messages = {{.text = "record 1234 is lost", .kind = FindingKind::check, .of_data = true}};
  for (const RunResult& one : {run(1), run(2), last}) add(history, one);
  RunHistory copy(dir_ / "copy.db");
  copy.copy_runs_from(file_, dir_);
  copy.prune(1);
  EXPECT_THAT(copy.run_ids_matching("*"), ElementsAre(last.id));
  EXPECT_EQ(copy.kernel_of_run(last.id), last.kernel);
  const StoredFinding finding = copy.cases(last.cases[2].full_name()).at(0).findings.at(0);
  EXPECT_EQ(finding.id.what, "record # is lost");
  EXPECT_TRUE(finding.of_data);
}

TEST_F(HistoryTest, DurationsUseHostTime) {
  RunHistory history(file_);
  RunResult one = run(1);
  one.cases[2].host_time = 9s;
  add(history, one);
  EXPECT_EQ(host_seconds_of(history, one.cases[2].full_name()), 9);
}

TEST_F(HistoryTest, StoresARunOnce) {
  RunHistory history(file_);
  EXPECT_TRUE(add(history, run(1)));
  EXPECT_FALSE(add(history, run(1)));
  EXPECT_THAT(history.run_ids_matching("*"), SizeIs(1));
  EXPECT_THAT(history.cases("*"), SizeIs(6));
}

TEST_F(HistoryTest, ReturnsEarlierRunsForTheReport) {
  RunHistory history(file_);
  for (const int number : {3, 1, 2, 4}) add(history, run(number));
  const EarlierResults past = history.earlier_results(run(3));
  ASSERT_THAT(past.runs, SizeIs(2)) << "neither the run itself nor later ones";
  EXPECT_EQ(past.runs[0].id, run(1).id);
  EXPECT_EQ(past.runs[1].failed, 3);
  EXPECT_EQ(past.verdict_letters_by_case.at({"Fencing.TwoNodeSplit", "lab", "three-node"}), "pp");
  EXPECT_EQ(past.verdict_letters_by_case.at({"Storage.AdjacentSectors/0", "lab", "three-node"}), "ee");
  EXPECT_THAT(history.earlier_results(run(3), 1).runs, SizeIs(1));
}

TEST_F(HistoryTest, EarlierRunsHaveTheSameKernelAndTopology) {
  RunHistory history(file_);
  RunResult debug = run(1), slow = run(2), single = run(3);
  for (CaseResult& one : debug.cases) one.flavour = "debug";
  slow.topology = "kernel-defaults";
  single.cases.resize(1);
  for (const RunResult& one : {debug, slow, single, run(4)}) add(history, one);
  const EarlierResults past = history.earlier_results(run(5));
  ASSERT_THAT(past.runs, SizeIs(1)) << "no other kernels, no other timeouts, no runs of a single case";
  EXPECT_EQ(past.runs[0].id, run(4).id);
  EXPECT_EQ(past.verdict_letters_by_case.at({"Heartbeat.EveryNodeSeesEveryOther", "lab", "three-node"}), "pp")
      << "results from runs of a single case count as well";
  EXPECT_EQ(past.verdict_letters_by_case.at({"Fencing.TwoNodeSplit", "lab", "three-node"}), "p");
  EXPECT_THAT(past.verdict_letters_by_case, SizeIs(6));
}

TEST_F(HistoryTest, FindsRunsByPattern) {
  RunHistory history(file_);
  for (const int number : {2, 1}) add(history, run(number));
  EXPECT_THAT(history.run_ids_matching("20261121*"), ElementsAre(run(1).id));
  EXPECT_THAT(history.run_ids_matching("*"), ElementsAre(run(1).id, run(2).id));
  EXPECT_THAT(history.cases("Fencing.*", "20261122*"), SizeIs(3));
}

TEST_F(HistoryTest, SupportsSeveralWriters) {
  std::vector<std::thread> writers;
  for (int number = 1; number <= 6; ++number)
    writers.emplace_back([this, number] {
      RunHistory history(file_);
      add(history, run(number));
    });
  for (std::thread& one : writers) one.join();
  EXPECT_THAT(RunHistory(file_).cases("*"), SizeIs(36));
}

TEST_F(HistoryTest, RejectsNewerSchema) {
  { RunHistory history(file_); }
  Database(file_).run("PRAGMA user_version = 99");
  try {
    RunHistory history(file_);
    FAIL() << "opened";
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::input);
    EXPECT_THAT(error.what(), testing::HasSubstr("newer"));
  }
}

TEST_F(HistoryTest, StoresKernelReportsByFingerprint) {
  RunHistory history(file_);
  for (const int number : {2, 1}) add(history, run(number));
  const auto cases = history.cases("Fencing.NodeThat*", run(2).id);
  ASSERT_THAT(cases, SizeIs(1));
  ASSERT_THAT(cases[0].kernel_reports, SizeIs(2));
  EXPECT_EQ(cases[0].kernel_reports[1].node, 3);
  EXPECT_EQ(cases[0].kernel_reports[1].kind, "lockdep");
  EXPECT_EQ(cases[0].kernel_reports[1].fingerprint, fingerprint_of(run(2).cases[2].kernel_reports[1]));
  const int64_t later = cases[0].started_ns + 1;
  const auto seen = history.kernel_reports_before(later);
  ASSERT_THAT(seen, SizeIs(1)) << "the same report from two nodes and two runs";
  EXPECT_EQ(seen[0].run_id, run(1).id) << "the oldest run, not the one stored first";
  EXPECT_THAT(history.kernel_reports_before(cases[0].started_ns - 48 * int64_t{3600} * 1000000000),
              SizeIs(0));
}

TEST_F(HistoryTest, ExpectedFailuresAndHostsAreKept) {
  RunResult one = run(1);
  one.host["name"] = "host7";
  one.cases[2].expected = "known (link)";
  RunHistory history(file_);
  add(history, one);
  EXPECT_EQ(history.cases("Fencing.NodeThat*")[0].expected_failure_reason, "known (link)");
  EXPECT_EQ(history.stored_runs().at(0).host, "host7");
  EXPECT_EQ(history.stored_runs().at(0).ended_ns - history.stored_runs().at(0).started_ns,
            one.duration.count());
}

TEST_F(HistoryTest, EarlierCasesAreLimitedPerCase) {
  RunHistory history(file_);
  for (const int number : {1, 2, 3, 4, 5}) {
    RunResult one = run(number);
    if (number > 2) one.cases.resize(1);
    add(history, one);
  }
  const int64_t last = history.stored_runs().back().started_ns;
  const auto runs_of = [&](const std::string& name) {
    std::vector<std::string> out;
    for (const StoredCase& c : history.earlier_cases(last, 2))
      if (c.name == name) out.push_back(c.run_id);
    return out;
  };
  EXPECT_THAT(runs_of("Heartbeat.EveryNodeSeesEveryOther"), ElementsAre(run(3).id, run(4).id));
  EXPECT_THAT(runs_of("Fencing.TwoNodeSplit"), ElementsAre(run(1).id, run(2).id));
}

TEST_F(HistoryTest, SchemaIsUpgradedOnlyWhenAWriteNeedsIt) {
  const auto schema = [&] {
    Database db(file_);
    Statement version = db.prepare("PRAGMA user_version");
    version.step();
    return version.integer(0);
  };
  RunHistory history(file_);
  RunResult old = run(1), newer = run(2);
  for (CaseResult& one : old.cases) one.host_time = {};
  newer.cases[0].host_time = 1234ms;
  add(history, old);
  EXPECT_FALSE(history.recent_times("lab", "three-node").empty());
  RunHistory copy(dir_ / "copy.db");
  copy.copy_runs_from(file_, dir_);
  EXPECT_THAT(copy.cases("*"), SizeIs(old.cases.size()));
  EXPECT_EQ(schema(), 2);
  add(history, newer);
  EXPECT_EQ(schema(), 3);
}

TEST_F(HistoryTest, AddsTheTableOfCostsToAnExistingDatabaseAndCopiesIt) {
  RunHistory history(file_);
  add(history, run(1));
  RunResult measured = run(2);
  measured.cases[0].facts = {{"disk_writes_per_op", 1.5}, {"node_cpu_seconds", 3}};
  add(history, measured);
  RunHistory copy(dir_ / "copy.db");
  copy.copy_runs_from(file_, dir_);
  for (RunHistory* one : {&history, &copy}) {
    const std::vector<StoredCase> stored = one->cases(measured.cases[0].full_name());
    ASSERT_THAT(stored, SizeIs(2));
    EXPECT_THAT(stored[0].costs, SizeIs(0));
    EXPECT_EQ(stored[1].costs, (MetricValues{{"disk_writes_per_op", 1.5}}));
  }
}

TEST_F(HistoryTest, KeepsTheAcceleratorOfEachCase) {
  RunHistory history(file_);
  RunResult with_tcg = run(1), with_kvm = run(2);
  with_tcg.accel = with_kvm.accel = "kvm+tcg";
  with_kvm.cases[0].add_metric(kUsedKvmMetric, 1);
  add(history, with_tcg);
  add(history, with_kvm);
  const std::vector<StoredCase> stored = history.cases(with_kvm.cases[0].full_name());
  ASSERT_THAT(stored, SizeIs(2));
  EXPECT_EQ(stored[0].qemu_accelerator, "kvm+tcg");
  EXPECT_EQ(stored[1].qemu_accelerator, "kvm");
  EXPECT_THAT(stored[1].costs, SizeIs(0));
}

TEST_F(HistoryTest, UpgradesOlderDatabase) {
  {
    RunHistory history(file_);
    add(history, run(1));
    add(history, run(2));
  }
  {  // as in schema version 1
    Database db(file_);
    for (const char* undo :
         {"DROP TABLE reports", "ALTER TABLE runs DROP COLUMN host", "ALTER TABLE runs DROP COLUMN whole",
          "ALTER TABLE cases DROP COLUMN expected", "PRAGMA user_version = 1"})
      db.run(undo);
  }
  RunHistory history(file_);
  const auto duration = [&] { return host_seconds_of(history, "Fencing.NodeThatLosesOnlyItsHeartbeatDisk"); };
  EXPECT_EQ(duration(), 25) << "runs of then have no host time";
  EXPECT_THAT(history.cases("*"), SizeIs(12));
  EXPECT_TRUE(add(history, run(3)));
  EXPECT_THAT(history.stored_runs(), SizeIs(3));
  EXPECT_THAT(history.cases("Fencing.NodeThat*", run(1).id).at(0).kernel_reports, SizeIs(0));
  EXPECT_THAT(history.cases("Fencing.NodeThat*", run(3).id).at(0).kernel_reports, SizeIs(2));
}

TEST_F(HistoryTest, ImportsARunDirectory) {
  const RunResult one = run(1);
  const fs::path results = dir_ / one.id;
  fs::create_directories(results);
  write_run_reports(one, split_events_by_case(one, example_events()), results);
  write_events(results / "events.jsonl", example_events());
  RunHistory history(file_);
  EXPECT_TRUE(import_run(history, results));
  EXPECT_FALSE(import_run(history, results));
  EXPECT_THAT(read_events(results).read(0, TimePoint(), one.started + 24h), SizeIs(example_events().size()));
  EXPECT_THROW(import_run(history, dir_ / "nothing"), Error);
}

}  // namespace history_test
}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that `report` and `merge` derive the same exit code from a run directory as the run itself had.
#include "report/outcome.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "history/stored_runs.h"
#include "report/formats/console_summary.h"
#include "report/formats/json.h"
#include "report/formats/junit.h"
#include "report/formats/ktap.h"
#include "report/html/html.h"
#include "report/merge/merge.h"
#include "report/request_options.h"

namespace o2lab {
namespace outcome_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

constexpr uint64_t kSeed = 100;

class Outcome : public testing::Test {
 protected:
  void begin(std::vector<std::string> args, std::vector<std::string> cases = {"S.A"}) {
    request_.args = std::move(args);
    request_.cases = std::move(cases);
    RunResult run;
    run.id = "run";
    run.seed = kSeed;
    run.wall_offset = wall_offset_ns();
    fs::create_directory(dir_);
    progress_ = Journal(dir_, request_, run);
  }
  void resume() {
    progress_ = Journal();
    progress_ = Journal::read(dir_);
    progress_.begin_session(progress_.next_lab_number());
  }
  void add(Verdict verdict, uint64_t seed, const char* name = "A") {
    CaseResult one;
    one.suite = "S";
    one.name = name;
    one.verdict = verdict;
    one.seed = seed;
    progress_.add(one);
  }
  /// Writes results.json as releases did that had no `unfinished` and no `unmet`.
  void write_old_results() const {
    write_file(dir_ / "results.json", results_json(Journal::read(dir_).run()));
  }
  MergedRun merged() const { return merge_runs({read_merge_input(dir_)}); }
  /// The exit codes of `report` and of `merge`.
  std::pair<int, int> codes() const { return {exit_code_of(read_run(dir_)), exit_code_of(merged().run)}; }

  const TemporaryDir results_{testing::TempDir()};
  const fs::path dir_ = results_.path() / "run";
  RunRequest request_;
  Journal progress_;
};

TEST_F(Outcome, KilledRunDoesNotEndInTheFuture) {
  begin({"run"});
  CaseResult fast_forwarded;
  fast_forwarded.ended = Clock::now() + 1h;
  progress_.add(fast_forwarded);
  const RunResult run = read_run(dir_);
  EXPECT_LT(std::chrono::abs(run.started + run.duration - Clock::now()), 1min);
}

TEST_F(Outcome, ComparisonOfXfstestsSurvivesAMerge) {
  begin({"run", "--xfstests", "suite", "--compare-unpatched"});
  add(Verdict::fail, kSeed);
  progress_.mark_run_finished();
  RunResult concluded = Journal::read(dir_).run();
  concluded.cases.at(0).expected = "the unpatched kernel fails in the same way";
  write_file(dir_ / "results.json", results_json(concluded));
  EXPECT_EQ(codes(), std::pair(0, 0));
  concluded.unmet = {"a test is newly skipped"};
  write_file(dir_ / "results.json", results_json(concluded));
  EXPECT_EQ(codes(), std::pair(1, 1));
}

TEST_F(Outcome, FinishedRunPasses) {
  begin({"run", "--repeat", "2"});
  add(Verdict::pass, kSeed);
  add(Verdict::pass, kSeed + 1);
  progress_.mark_run_finished();
  write_old_results();
  EXPECT_EQ(codes(), std::pair(0, 0));
  EXPECT_THAT(unfinished_runs_in(results_.path(), 0), IsEmpty());
}

TEST_F(Outcome, LaterRoundDoesNotEraseErrors) {
  begin({"run", "--repeat=4"});
  add(Verdict::error, kSeed);
  add(Verdict::error, 0);  // as older versions recorded a lost lab
  add(Verdict::error, 0);
  add(Verdict::pass, kSeed + 3);
  progress_.mark_run_finished();
  EXPECT_THAT(merged().run.cases, SizeIs(4));
  EXPECT_EQ(codes(), std::pair(1, 1));

  resume();
  add(Verdict::pass, kSeed + 1);
  EXPECT_THAT(Journal::read(dir_).run().cases, SizeIs(4)) << "one result replaces one error";
  add(Verdict::pass, kSeed);
  add(Verdict::pass, kSeed + 2);
  progress_.mark_run_finished();
  EXPECT_THAT(merged().run.cases, SizeIs(4));
  EXPECT_EQ(codes(), std::pair(0, 0));
}

TEST_F(Outcome, MissingRoundsAreLost) {
  begin({"run", "--repeat", "10", "--gtest_repeat=2"});
  add(Verdict::pass, kSeed);
  EXPECT_THAT(merged().missing_result_messages, ElementsAre("S.A: lost: no result for 19 of its 20 rounds"));
  EXPECT_NE(merged().run.cases[0].folder(), merged().run.cases[1].folder());
  EXPECT_EQ(codes(), std::pair(1, 1));
}

TEST_F(Outcome, RoundsFromTheEnvironmentCount) {
  request_.gtest_selection = {"*", 3};
  begin({"run"});
  add(Verdict::pass, kSeed);
  EXPECT_THAT(merged().missing_result_messages, ElementsAre(HasSubstr("2 of its 3 rounds")));
}

TEST_F(Outcome, FilterDecidesWhichCasesAreLost) {
  begin({"run", "--gtest_filter=S.*:T.A-S.C"}, {"S.A", "S.B", "S.C", "T.B"});
  add(Verdict::pass, kSeed);
  EXPECT_THAT(merged().missing_result_messages, ElementsAre(HasSubstr("S.B: lost")));
  add(Verdict::pass, kSeed, "B");
  progress_.mark_run_finished();
  EXPECT_EQ(codes(), std::pair(0, 0));
}

TEST_F(Outcome, UnfinishedRunFailsEvenIfNoResultIsLost) {
  begin({"run", "--until-fail"});
  add(Verdict::pass, kSeed);
  EXPECT_THAT(merged().missing_result_messages, IsEmpty());
  EXPECT_EQ(codes(), std::pair(1, 1));
  write_old_results();
  EXPECT_EQ(codes(), std::pair(1, 1));
  EXPECT_THAT(unfinished_runs_in(results_.path(), 0), ElementsAre("run"));
  const int64_t tomorrow = to_ns(Clock::now() + 24h) + wall_offset_ns();
  EXPECT_THAT(unfinished_runs_in(results_.path(), tomorrow), IsEmpty());
}

TEST_F(Outcome, StaleResultsOfAnEarlierSessionAreNotUsed) {
  begin({"run", "--repeat", "3"});
  add(Verdict::pass, kSeed);
  write_old_results();
  resume();
  add(Verdict::fail, kSeed + 1);
  const RunResult run = read_run(dir_);
  ASSERT_THAT(run.cases, SizeIs(2));
  EXPECT_EQ(run.cases[1].verdict, Verdict::fail);
}

TEST_F(Outcome, NoSkipsStillApplies) {
  begin({"run", "--no-skips", "--repeat", "1"}, {"S.A", "S.B"});
  add(Verdict::pass, kSeed);
  add(Verdict::skip, 0, "B");
  progress_.mark_run_finished();
  write_old_results();
  EXPECT_EQ(codes(), std::pair(1, 1));
  EXPECT_EQ(exit_code_of(nlohmann::json(merged().run).get<RunResult>()), 1) << "after it was stored";
}

TEST_F(Outcome, InconclusiveRateFailsTheRun) {
  begin({"run", "--until-confident", "0.95", "--rate", "0.05", "--repeat", "2"});
  add(Verdict::pass, kSeed);
  add(Verdict::pass, kSeed + 1);
  progress_.mark_run_finished();
  EXPECT_EQ(codes(), std::pair(1, 1));
  EXPECT_THAT(merged().run.unmet, ElementsAre(HasSubstr("S.A was not shown to be below 5 %")));
}

TEST_F(Outcome, FailureBelowTheRatePasses) {
  begin({"run", "--until-confident=0.95", "--rate=0.5"});
  add(Verdict::fail, kSeed);
  for (uint64_t round = 1; round < 30; ++round) add(Verdict::pass, kSeed + round);
  progress_.mark_run_finished();
  EXPECT_EQ(codes(), std::pair(0, 0));
  EXPECT_EQ(stopping_rule_of(merged().run), StoppingRule::outcome);
}

TEST_F(Outcome, EveryReportShowsThatTheRunDidNotFinish) {
  begin({"run"});
  add(Verdict::pass, kSeed);
  RunResult run = read_run(dir_);
  run.unfinished = "the lab broke: <disk>";
  const std::string page = index_html(run, std::vector<CaseEvents>(1));
  EXPECT_THAT(page, HasSubstr("<header class=\"fail\"><h1>The run did not finish</h1>"));
  EXPECT_THAT(page, Not(HasSubstr("<disk>")));
  EXPECT_THAT(junit_xml(run), HasSubstr(R"(name="o2lab run" tests="2" failures="0" errors="1")"));
  EXPECT_THAT(junit_xml(run), HasSubstr(R"(classname="o2lab" name="RunFinished")"));
  EXPECT_THAT(results_as_ktap(run), HasSubstr("\nnot ok 2 o2lab\n"));
  EXPECT_THAT(console_summary(run, dir_), HasSubstr("the run did not finish: the lab broke"));
  EXPECT_EQ(nlohmann::json::parse(run_json(run))["unfinished"], run.unfinished);
}

TEST_F(Outcome, HistoryKnowsUnfinishedRunsUntilTheyFinish) {
  begin({"run", "--repeat", "2"});
  add(Verdict::pass, kSeed);
  RunHistory history(results_.path() / "history.db");
  EXPECT_TRUE(import_run(history, dir_));
  EXPECT_FALSE(import_run(history, dir_));
  EXPECT_FALSE(history.stored_runs().at(0).finished);
  add(Verdict::pass, kSeed + 1);
  progress_.mark_run_finished();
  EXPECT_TRUE(import_run(history, dir_));
  EXPECT_THAT(unfinished_runs(history.stored_runs()), IsEmpty());
}

TEST(RunCompletionOptions, FilterIsReadAsGoogleTestDoes) {
  RunCompletionOptions options;
  EXPECT_TRUE(options.filter_selects_case("S.A"));
  options.gtest_filter = "-S.A:T.*";
  EXPECT_FALSE(options.filter_selects_case("T.B"));
  EXPECT_TRUE(options.filter_selects_case("S.B"));
  options.gtest_filter = "";
  EXPECT_FALSE(options.filter_selects_case("S.B"));
}

}  // namespace outcome_test
}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/process_worker_pool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>

#include <deque>

#include "base/files/temporary_dir.h"
#include "caseapi/case_spec.h"
#include "report/outcome.h"
#include "worker/json_lines.h"

namespace o2lab {
namespace process_worker_pool_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

RunRequest plain_run() {
  RunRequest request;
  request.args = {"run"};
  return request;
}

// A worker without a lab: the name of the case decides how the worker responds.
int fake_worker(int number, int fd, const StopFd& stop) {
  JsonLines lines(fd);
  lines.send({{"ready", RunResult{}}});
  while (lines.read_more())
    while (const auto message = lines.next_message()) {
      const auto trial = message->at("trial").get<Trial>();
      CaseResult result = result_without_run(find_case(trial.test)->spec);
      if (result.name == "DiesWhileShrinking") {
        result.verdict = Verdict::fail;
        lines.send({{"verdict", result}});
      }
      if (result.name.starts_with("Shrinks")) {
        result.verdict = Verdict::fail;
        result.dir = "cases/" + result.name;
        lines.send({{"verdict", result}, {"excused", result.name == "ShrinksKnownBug"}});
        pollfd raised{stop.get(), POLLIN, 0};
        ::poll(&raised, 1, 20000);
        result.messages.push_back({"shrunk"});
        lines.send({{"result", result}});
        continue;
      }
      if (result.name.starts_with("Dies")) ::raise(SIGKILL);
      if (result.name == "Waits" || result.name == "OnServers") {
        pollfd raised{stop.get(), POLLIN, 0};
        ::poll(&raised, 1, result.name == "Waits" ? 20000 : 300);
      }
      result.seed = 100 + trial.repetition;
      result.flavour = trial.kernel;
      result.lab = number;
      result.verdict = result.name == "Fails" ? Verdict::fail : Verdict::pass;
      lines.send({{"result", result}, {"broken", result.name == "Breaks" ? "no space" : ""}});
    }
  lines.send({{"totals", {{"runner_cpu_s", "1.5"}, {"qemu_cpu_s", "2.5"}}}});
  return 0;
}

class ListStrategy : public Strategy {
 public:
  ListStrategy(std::initializer_list<const char*> names) {
    for (const char* name : names) pending.push_back({.test = std::string("ProcessPoolTest.") + name});
  }
  std::optional<Trial> next_trial(const Trial* last) override {
    if (pending.empty()) return std::nullopt;
    last_trials.push_back(last == nullptr ? "new" : last->test);
    Trial out = pending.front();
    pending.pop_front();
    if (trial_hook) trial_hook();
    return out;
  }
  void on_result(const Trial& trial, CaseResult& result) override {
    received.push_back(result.name);
    if (result_hook) result_hook(trial, result);
  }
  Conclusion conclude(WorkerPool&) override { return {}; }

  std::deque<Trial> pending;
  std::vector<std::string> received, last_trials;
  std::function<void()> trial_hook;
  std::function<void(const Trial&, CaseResult&)> result_hook;
};

class ProcessPoolTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    for (const char* name : {"Passes", "Fails", "Dies", "DiesWhileShrinking", "Shrinks", "ShrinksKnownBug",
                             "Waits", "Breaks", "Other", "OnServers"}) {
      CaseSpec spec;
      spec.suite = "ProcessPoolTest";
      spec.name = name;
      if (spec.name == "OnServers") spec.nodes = 0;
      register_case(spec, nullptr, {});
    }
  }
  WorkerPool& start(const WorkerPool::Limits& limits) {
    return pool_.emplace([this](int number, int fd) { return fake_worker(number, fd, stop_); }, dir_.path(),
                         limits, stop_);
  }
  const std::vector<CaseResult>& run(Strategy& strategy, const WorkerPool::Limits& limits = {}) {
    start(limits).run(strategy);
    pool_->finish(strategy);
    return pool_->result().cases;
  }

  TemporaryDir dir_{testing::TempDir()};
  StopFd stop_;
  std::optional<ProcessWorkerPool> pool_;
};

TEST_F(ProcessPoolTest, WaitsForALabOfTheNight) {
  HostClaims claims(1, {10, 10});
  const int other = claims.add(0, LabUse::one), own = claims.add(1, LabUse::many);
  ASSERT_TRUE(claims.admit_command(other));
  const SharedClaims shared(claims);
  const OpenedClaim claim = open_claim(shared.address_of(own)).value();
  ListStrategy strategy{"Passes", "Other"};
  start({});
  pool_->share_host({claim, Admission({}, [](const RegisteredCase&) { return HostResources{1, 1}; }), 1});
  int polls = 0;
  pool_->run_until(strategy, [&] { return ++polls > 3; });
  EXPECT_EQ(polls, 4) << "a waiting trial must keep the run alive";
  EXPECT_THAT(strategy.received, ElementsAre());
  shared.update([&](HostClaims& all) { all.remove(other); });
  pool_->run(strategy);
  EXPECT_THAT(strategy.received, ElementsAre("Passes", "Other"));
  shared.update([](HostClaims& all) { EXPECT_TRUE(all.admit_command(all.add(2, LabUse::one))); });
  pool_->finish(strategy);
}

TEST_F(ProcessPoolTest, AStaleClaimOpensNoOtherFile) {
  write_file(dir_.path() / "file", "");
  fs::create_symlink("file", dir_.path() / "link");
  EXPECT_FALSE(open_claim((dir_.path() / "link 1").native()));
}

TEST_F(ProcessPoolTest, RunsEveryTrialAndSumsTheCpuTime) {
  ListStrategy strategy{"Passes", "Fails", "Other"};
  EXPECT_EQ(run(strategy, {.workers = 2}).size(), 3U);
  EXPECT_THAT(strategy.received, UnorderedElementsAre("Passes", "Fails", "Other"));
  EXPECT_EQ(pool_->stop_reason(), "");
  EXPECT_EQ(pool_->result().host.at("qemu_cpu_s"), "5.00");
}

TEST_F(ProcessPoolTest, VerdictSurvivesAWorkerThatDiesWhileItShrinks) {
  ListStrategy strategy{"DiesWhileShrinking", "Dies"};
  const std::vector<CaseResult>& results = run(strategy);
  EXPECT_EQ(results.at(0).verdict, Verdict::fail);
  EXPECT_EQ(results.at(1).verdict, Verdict::error);
}

TEST_F(ProcessPoolTest, JournalHasAFailureOnceDuringAndAfterItsShrinking) {
  ListStrategy strategy{"ShrinksKnownBug", "Shrinks"};
  start({.workers = 2}).journal() = Journal(dir_.path(), plain_run(), {});
  const Deadline deadline = Deadline::in_host_time(10s);
  pool_->run_until(strategy,
                   [&] { return !Journal::read(dir_.path()).run().cases.empty() || deadline.passed(); });
  EXPECT_THAT(strategy.received, ElementsAre());
  const RunResult killed = read_run(dir_.path());
  EXPECT_THAT(killed.cases, ElementsAre(testing::AllOf(testing::Field(&CaseResult::name, "Shrinks"),
                                                       testing::Field(&CaseResult::verdict, Verdict::fail))));
  stop_.raise();
  pool_->finish(strategy);
  const RunResult interrupted = read_run(dir_.path());
  EXPECT_EQ(interrupted.cases.size(), 2U);
  for (const CaseResult& one : interrupted.cases) {
    EXPECT_EQ(one.verdict, Verdict::fail);
    EXPECT_THAT(one.messages, ElementsAre(testing::Field(&Finding::text, "shrunk")));
  }
}

TEST_F(ProcessPoolTest, FailureStaysWhenTheBudgetEndsItsShrinking) {
  ListStrategy strategy{"Shrinks"};
  start({.budget_end = HostClock::now() + 2s}).journal() = Journal(dir_.path(), plain_run(), {});
  pool_->run(strategy);
  pool_->finish(strategy);
  EXPECT_TRUE(pool_->is_out_of_time());
  EXPECT_THAT(read_run(dir_.path()).cases, ElementsAre(testing::Field(&CaseResult::verdict, Verdict::fail)));
}

TEST_F(ProcessPoolTest, StartsNoMoreWorkersThanTrials) {
  ListStrategy strategy{"Passes"};
  run(strategy, {.workers = 4});
  EXPECT_EQ(pool_->result().host.at("qemu_cpu_s"), "2.50");
}

TEST_F(ProcessPoolTest, SendsTheTrialAndStoresItsResult) {
  ListStrategy strategy{};
  strategy.pending.push_back(
      {.test = "ProcessPoolTest.Passes", .repetition = 7, .kernel = "debug", .side = 3});
  strategy.result_hook = [](const Trial& trial, CaseResult& result) {
    result.expected = std::to_string(trial.side);
  };
  const CaseResult result = run(strategy, {.first_worker_number = 5}).at(0);
  EXPECT_EQ(result.seed, 107U);
  EXPECT_EQ(result.flavour, "debug");
  EXPECT_EQ(result.lab, 5);
  EXPECT_EQ(result.expected, "3") << "on_result() has changed the result";
  EXPECT_THAT(read_file(dir_.path() / result.folder() / "verdict.json"), HasSubstr("\"3\""));
}

TEST_F(ProcessPoolTest, PassesTheLastTrialOfAWorkerToTheStrategy) {
  ListStrategy strategy{"Passes", "Dies", "Other"};
  run(strategy);
  EXPECT_THAT(strategy.last_trials, ElementsAre("new", "ProcessPoolTest.Passes", "new"));
}

TEST_F(ProcessPoolTest, FinishWaitsForTheTrialThatRunUntilLeftRunning) {
  ListStrategy strategy{"Passes", "Other", "Fails"};
  start({}).run_until(strategy, [&] { return !strategy.received.empty(); });
  pool_->finish(strategy);
  EXPECT_THAT(strategy.received, ElementsAre("Passes", "Other"));
}

TEST_F(ProcessPoolTest, TrialOfADeadWorkerKeepsItsSeedAndGetsItsOwnDirectory) {
  ListStrategy strategy{"Dies", "Dies"};
  strategy.pending.back().repetition = 1;
  const auto& results = run(strategy);
  ASSERT_EQ(results.size(), 2U);
  EXPECT_EQ(results[1].seed, results[0].seed + 1);
  EXPECT_NE(results[1].folder(), results[0].folder());
}

TEST_F(ProcessPoolTest, DeadWorkerFailsItsTrialAndIsReplaced) {
  ListStrategy strategy{"Dies", "Passes"};
  strategy.pending.front().as = "Dies/05";
  const auto& results = run(strategy);
  ASSERT_THAT(strategy.received, ElementsAre("Dies/05", "Passes"));
  EXPECT_EQ(results[0].verdict, Verdict::error);
  EXPECT_EQ(results[0].failure, FailureClass::infra);
  EXPECT_THAT(results[0].messages.at(0).text, HasSubstr("signal 9"));
  EXPECT_EQ(results[1].lab, 2);
}

TEST_F(ProcessPoolTest, RunEndsIfEveryWorkerDies) {
  ListStrategy strategy{};
  strategy.pending.assign(50, {.test = "ProcessPoolTest.Dies"});
  EXPECT_EQ(run(strategy).size(), 9U);
  EXPECT_THAT(pool_->fatal_error(), HasSubstr("keep dying"));
}

TEST_F(ProcessPoolTest, StopAtFailureStartsNoFurtherTrial) {
  ListStrategy strategy{"Fails", "Passes"};
  run(strategy, {.stop_at_failure = true});
  EXPECT_THAT(strategy.received, ElementsAre("Fails"));
  EXPECT_THAT(pool_->stop_reason(), HasSubstr("first failure"));
}

TEST_F(ProcessPoolTest, FatalErrorStartsNoFurtherTrial) {
  ListStrategy strategy{"Breaks", "Passes"};
  EXPECT_EQ(run(strategy).size(), 1U);
  EXPECT_EQ(pool_->stop_reason(), "infrastructure error: no space");
}

TEST_F(ProcessPoolTest, ErrorOfTheStrategyEndsTheRunAndKeepsTheResults) {
  ListStrategy strategy{"Passes", "Other"};
  strategy.result_hook = [](const Trial&, CaseResult&) { fail(ErrorKind::infra, "cannot save"); };
  EXPECT_EQ(run(strategy).size(), 1U);
  EXPECT_EQ(pool_->fatal_error(), "cannot save");
}

TEST_F(ProcessPoolTest, StopEndsTheRunningTrialAndStartsNoOther) {
  ListStrategy strategy{"Waits", "Passes", "Other"};
  strategy.trial_hook = [this] { stop_.raise(); };
  const TimePoint began = Clock::now();
  run(strategy);
  EXPECT_THAT(strategy.received, ElementsAre("Waits"));
  EXPECT_LT(Clock::now() - began, 10s) << "the worker would wait for 20 s";
  EXPECT_EQ(pool_->stop_reason(), "interrupted");
}

TEST_F(ProcessPoolTest, HungWorkerIsKilled) {
  ListStrategy strategy{"Waits", "Passes"};
  const auto before = ::signal(SIGQUIT, SIG_IGN);  // as in a background job of a script
  const auto& results = run(strategy, {.trial_timeout = 900ms});
  ::signal(SIGQUIT, before);
  ASSERT_EQ(results.size(), 2U);
  EXPECT_EQ(results[0].failure, FailureClass::infra);
  EXPECT_THAT(results[0].messages.at(0).text, HasSubstr("the worker of lab 1 did not finish the case"));
  EXPECT_EQ(results[1].verdict, Verdict::pass);
}

TEST_F(ProcessPoolTest, CaseOnServersMayExceedTheTrialTimeout) {
  ListStrategy strategy{"OnServers"};
  EXPECT_EQ(run(strategy, {.trial_timeout = 1ns}).at(0).verdict, Verdict::pass);
}

TEST_F(ProcessPoolTest, JournalOmitsSkipsAfterAStop) {
  WorkerPool& pool = start({});
  pool.journal() = Journal(dir_.path(), {}, pool.result());
  for (const char* name : {"ProcessPoolTest.Passes", "ProcessPoolTest.Other"}) {
    CaseResult skipped = result_without_run(find_case(name)->spec);
    skipped.verdict = Verdict::skip;
    pool.add(skipped);
    stop_.raise();
  }
  const Journal journal = Journal::read(dir_.path());
  ASSERT_EQ(journal.run().cases.size(), 1U);
  EXPECT_EQ(journal.run().cases[0].name, "Passes");
}

TEST_F(ProcessPoolTest, ThrowsTheStartupErrorOfTheFirstWorker) {
  const auto refuses = [](int, int fd) {
    JsonLines(fd).send({{"error", "no such topology"}, {"kind", ErrorKind::input}});
    return 3;
  };
  try {
    const ProcessWorkerPool pool(refuses, dir_.path(), {}, stop_);
    FAIL() << "it did not throw";
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::input);
    EXPECT_STREQ(error.what(), "no such topology");
  }
}

}  // namespace process_worker_pool_test
}  // namespace o2lab

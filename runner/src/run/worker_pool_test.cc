// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/worker_pool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>

#include <deque>

#include "base/temporary_dir.h"
#include "caseapi/case_spec.h"
#include "worker/json_lines.h"

namespace o2lab {
namespace labs_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

// A lab that only sends answers.
int fake_lab(int number, int fd, const StopFd& stop) {
  JsonLines lines(fd);
  lines.send({{"ready", RunResult{}}});
  while (lines.fill())
    while (const auto message = lines.next()) {
      const auto trial = message->at("trial").get<Trial>();
      CaseResult result = result_without_run(find_case(trial.test)->spec);
      if (result.name == "Dies") ::raise(SIGKILL);
      if (result.name == "Waits") {
        pollfd raised{stop.get(), POLLIN, 0};
        ::poll(&raised, 1, 20000);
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

class Listed : public Strategy {
 public:
  Listed(std::initializer_list<const char*> names) {
    for (const char* name : names) left.push_back({.test = std::string("LabsTest.") + name});
  }
  std::optional<Trial> next(const Trial* last) override {
    if (left.empty()) return std::nullopt;
    lasts.push_back(last == nullptr ? "new" : last->test);
    Trial out = left.front();
    left.pop_front();
    if (on_next) on_next();
    return out;
  }
  void take(const Trial& trial, CaseResult& result) override {
    heard.push_back(result.name);
    if (on_take) on_take(trial, result);
  }
  Answer answer(WorkerPool&) override { return {}; }

  std::deque<Trial> left;
  std::vector<std::string> heard, lasts;
  std::function<void()> on_next;
  std::function<void(const Trial&, CaseResult&)> on_take;
};

class LabsTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    for (const char* name : {"Passes", "Fails", "Dies", "Waits", "Breaks", "Other"}) {
      CaseSpec spec;
      spec.suite = "LabsTest";
      spec.name = name;
      register_case(spec, nullptr, {});
    }
  }
  WorkerPool& start(const WorkerPool::Limits& limits) {
    return labs_.emplace([this](int number, int fd) { return fake_lab(number, fd, stop_); }, dir_.path(),
                         limits, stop_);
  }
  const std::vector<CaseResult>& run(Strategy& strategy, const WorkerPool::Limits& limits = {}) {
    start(limits).work(strategy);
    labs_->finish(strategy);
    return labs_->result().cases;
  }

  TemporaryDir dir_{testing::TempDir()};
  StopFd stop_;
  std::optional<WorkerPool> labs_;
};

TEST_F(LabsTest, RunEveryTrialAndAddUpTheirCpuTime) {
  Listed strategy{"Passes", "Fails", "Other"};
  EXPECT_EQ(run(strategy, {.labs = 2}).size(), 3U);
  EXPECT_THAT(strategy.heard, UnorderedElementsAre("Passes", "Fails", "Other"));
  EXPECT_EQ(labs_->stopped(), "");
  EXPECT_EQ(labs_->result().host.at("qemu_cpu_s"), "5.00");
}

TEST_F(LabsTest, NoMoreStartThanThereAreTrials) {
  Listed strategy{"Passes"};
  run(strategy, {.labs = 4});
  EXPECT_EQ(labs_->result().host.at("qemu_cpu_s"), "2.50");
}

TEST_F(LabsTest, TheTrialGoesThereAndComesBackWithItsResult) {
  Listed strategy{};
  strategy.left.push_back({.test = "LabsTest.Passes", .repetition = 7, .kernel = "debug", .side = 3});
  strategy.on_take = [](const Trial& trial, CaseResult& result) {
    result.expected = std::to_string(trial.side);
  };
  const CaseResult result = run(strategy, {.first_lab = 5}).at(0);
  EXPECT_EQ(result.seed, 107U);
  EXPECT_EQ(result.flavour, "debug");
  EXPECT_EQ(result.lab, 5);
  EXPECT_EQ(result.expected, "3") << "as the question has changed it";
  EXPECT_THAT(read_file(dir_.path() / result.folder() / "verdict.json"), HasSubstr("\"3\""));
}

TEST_F(LabsTest, TheQuestionLearnsWhatALabRanLast) {
  Listed strategy{"Passes", "Dies", "Other"};
  run(strategy);
  EXPECT_THAT(strategy.lasts, ElementsAre("new", "LabsTest.Passes", "new"));
}

TEST_F(LabsTest, WorkPausesWhenThereIsEnoughAndWhatRunsStillEnds) {
  Listed strategy{"Passes", "Other", "Fails"};
  start({}).work(strategy, [&] { return !strategy.heard.empty(); });
  labs_->finish(strategy);
  EXPECT_THAT(strategy.heard, ElementsAre("Passes", "Other"));
}

TEST_F(LabsTest, LostTrialKeepsItsRoundAndAFolderOfItsOwn) {
  Listed strategy{"Dies", "Dies"};
  strategy.left.back().repetition = 1;
  const auto& results = run(strategy);
  ASSERT_EQ(results.size(), 2U);
  EXPECT_EQ(results[1].seed, results[0].seed + 1);
  EXPECT_NE(results[1].folder(), results[0].folder());
}

TEST_F(LabsTest, OneThatDiesIsAnErrorOfThatTrialAndIsReplaced) {
  Listed strategy{"Dies", "Passes"};
  strategy.left.front().as = "Dies/05";
  const auto& results = run(strategy);
  ASSERT_THAT(strategy.heard, ElementsAre("Dies/05", "Passes"));
  EXPECT_EQ(results[0].verdict, Verdict::error);
  EXPECT_EQ(results[0].failure, FailureClass::infra);
  EXPECT_THAT(results[0].messages.at(0).text, HasSubstr("signal 9"));
  EXPECT_EQ(results[1].lab, 2);
}

TEST_F(LabsTest, ThoseThatAllDieEndTheRun) {
  Listed strategy{};
  strategy.left.assign(50, {.test = "LabsTest.Dies"});
  EXPECT_EQ(run(strategy).size(), 9U);
  EXPECT_THAT(labs_->broken(), HasSubstr("die one after another"));
}

TEST_F(LabsTest, NothingStartsAfterAFailureWhenToldSo) {
  Listed strategy{"Fails", "Passes"};
  run(strategy, {.stop_at_failure = true});
  EXPECT_THAT(strategy.heard, ElementsAre("Fails"));
  EXPECT_THAT(labs_->stopped(), HasSubstr("first failure"));
}

TEST_F(LabsTest, NothingStartsOnABrokenHost) {
  Listed strategy{"Breaks", "Passes"};
  EXPECT_EQ(run(strategy).size(), 1U);
  EXPECT_EQ(labs_->stopped(), "the lab broke: no space");
}

TEST_F(LabsTest, AnErrorOfTheQuestionEndsTheRunAndKeepsTheResults) {
  Listed strategy{"Passes", "Other"};
  strategy.on_take = [](const Trial&, CaseResult&) { fail(ErrorKind::infra, "cannot save"); };
  EXPECT_EQ(run(strategy).size(), 1U);
  EXPECT_EQ(labs_->broken(), "cannot save");
}

TEST_F(LabsTest, AStopEndsWhatRunsAndStartsNothing) {
  Listed strategy{"Waits", "Passes", "Other"};
  strategy.on_next = [this] { stop_.raise(); };
  const TimePoint began = Clock::now();
  run(strategy);
  EXPECT_THAT(strategy.heard, ElementsAre("Waits"));
  EXPECT_LT(Clock::now() - began, 10s) << "the lab would wait for 20 s";
  EXPECT_EQ(labs_->stopped(), "interrupted");
}

TEST_F(LabsTest, OneThatDoesNotComeBackIsEnded) {
  Listed strategy{"Waits", "Passes"};
  const auto before = ::signal(SIGQUIT, SIG_IGN);  // as in a background job of a script
  const auto& results = run(strategy, {.longest = 900ms});
  ::signal(SIGQUIT, before);
  ASSERT_EQ(results.size(), 2U);
  EXPECT_EQ(results[0].failure, FailureClass::infra);
  EXPECT_THAT(results[0].messages.at(0).text, HasSubstr("lab 1 did not come back from it"));
  EXPECT_EQ(results[1].verdict, Verdict::pass);
}

TEST_F(LabsTest, TheJournalHasASkipOnlyWhileTheRunCanGoOn) {
  WorkerPool& labs = start({});
  labs.journal() = Journal(dir_.path(), {}, labs.result());
  for (const char* name : {"LabsTest.Passes", "LabsTest.Other"}) {
    CaseResult skipped = result_without_run(find_case(name)->spec);
    skipped.verdict = Verdict::skip;
    labs.add(skipped);
    stop_.raise();
  }
  const Journal journal = Journal::read(dir_.path());
  ASSERT_EQ(journal.run().cases.size(), 1U);
  EXPECT_EQ(journal.run().cases[0].name, "Passes");
}

TEST_F(LabsTest, WhatTheFirstCannotDoIsThrown) {
  const auto refuses = [](int, int fd) {
    JsonLines(fd).send({{"error", "no such topology"}, {"kind", ErrorKind::input}});
    return 3;
  };
  try {
    const WorkerPool labs(refuses, dir_.path(), {}, stop_);
    FAIL() << "it did not throw";
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::input);
    EXPECT_STREQ(error.what(), "no such topology");
  }
}

}  // namespace labs_test
}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/gtest_front.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>

#include "base/valid_text.h"

namespace o2lab {

namespace {

void register_test(const CaseSpec& spec, std::function<testing::Test*()> make) {
  testing::RegisterTest(spec.suite.c_str(), spec.name.c_str(), nullptr, nullptr, spec.file.c_str(), spec.line,
                        std::move(make));
}

void show_in_gtest(const CaseResult& result, const CaseSpec& spec) {
  if (result.verdict == Verdict::skip) GTEST_SKIP() << result.reason();
  if (result.failed_as_expected()) GTEST_SKIP() << "failed as expected: " << result.expected;
  for (const Finding& message : result.messages) {
    // GoogleTest writes the text to --gtest_output without checking it.
    const std::string text = valid_utf8(message.text);
    if (!message.file.empty())
      ADD_FAILURE_AT(message.file.c_str(), message.line) << text;
    else
      ADD_FAILURE_AT(spec.file.c_str(), spec.line) << name_of(result.failure) << ": " << text;
  }
}

/// Learns which cases GoogleTest will run, after filters and sharding, and waits for each result.
class GtestRounds : public testing::EmptyTestEventListener {
 public:
  GtestRounds(const GtestFront& front, WorkerPool& pool, Strategy& strategy)
      : front_(front), pool_(pool), strategy_(strategy), results_(pool.result().cases) {}

  void OnTestIterationStart(const testing::UnitTest& all, int) override {
    if (std::exchange(begun_, true)) return;
    for (int s = 0; s < all.total_test_suite_count(); ++s)
      for (int t = 0; t < all.GetTestSuite(s)->total_test_count(); ++t) {
        const testing::TestInfo& test = *all.GetTestSuite(s)->GetTestInfo(t);
        if (test.should_run() && front_.skip_reason(case_of(test).spec).empty())
          chosen_.push_back(&case_of(test));
      }
    front_.chosen(chosen_);
  }
  void OnTestStart(const testing::TestInfo& test) override {
    const RegisteredCase& one = case_of(test);
    if (std::find(chosen_.begin(), chosen_.end(), &one) != chosen_.end())
      pool_.run_until(strategy_, [&] { return !waiting(one).empty() || front_.answered(one); });
  }

  /// The body of a test: its next result, or why there is none.
  void show(const RegisteredCase& one) {
    if (waiting(one).empty()) {
      std::string reason = front_.skip_reason(one.spec);
      if (reason.empty() && front_.answered(one)) GTEST_SKIP() << "the question is answered";
      if (!pool_.stop_reason().empty()) reason = pool_.stop_reason();
      CaseResult skipped = result_without_run(one.spec);
      skipped.verdict = Verdict::skip;
      skipped.messages.push_back({reason, one.spec.file, one.spec.line});
      pool_.add(std::move(skipped));
    }
    std::deque<size_t>& there = waiting(one);
    shown_.push_back(there.front());
    there.pop_front();
    failed_ = failed_ || results_[shown_.back()].failed();
    show_in_gtest(results_[shown_.back()], one.spec);
  }

  bool wants_another_round() {
    return pool_.stop_reason().empty() && !(failed_ && front_.until_fail) &&
           std::any_of(chosen_.begin(), chosen_.end(), [&](const RegisteredCase* one) {
             return !front_.answered(*one) || !waiting(*one).empty();
           });
  }

  void sort_results() {
    std::vector<CaseResult> sorted;
    std::vector<bool> shown(results_.size());
    for (const size_t at : shown_) {
      sorted.push_back(std::move(results_[at]));
      shown[at] = true;
    }
    for (size_t at = 0; at < results_.size(); ++at)
      if (!shown[at]) sorted.push_back(std::move(results_[at]));
    results_ = std::move(sorted);
  }

 private:
  static const RegisteredCase& case_of(const testing::TestInfo& test) {
    return *find_case(fmt::format("{}.{}", test.test_suite_name(), test.name()));
  }
  /// The results of a case that GoogleTest has not shown yet.
  std::deque<size_t>& waiting(const RegisteredCase& one) {
    for (; seen_ < results_.size(); ++seen_) waiting_[results_[seen_].full_name()].push_back(seen_);
    return waiting_[one.full_name()];
  }

  const GtestFront& front_;
  WorkerPool& pool_;
  Strategy& strategy_;
  std::vector<CaseResult>& results_;
  std::vector<const RegisteredCase*> chosen_;
  std::map<std::string, std::deque<size_t>> waiting_;
  size_t seen_ = 0;
  std::vector<size_t> shown_;
  bool begun_ = false, failed_ = false;
};

class LabTest : public testing::Test {
 public:
  LabTest(GtestRounds& rounds, const RegisteredCase& one) : rounds_(rounds), one_(one) {}
  void TestBody() override { rounds_.show(one_); }

 private:
  GtestRounds& rounds_;
  const RegisteredCase& one_;
};

}  // namespace

void run_by_gtest(const GtestFront& front, WorkerPool& pool, Strategy& strategy) {
  testing::GTEST_FLAG(repeat) = 1;          // its own loop would not stop after Ctrl-C
  testing::GTEST_FLAG(print_time) = false;  // it would print how long it waited, not how long the case took
  testing::TestEventListeners& listeners = testing::UnitTest::GetInstance()->listeners();
  auto* rounds = std::make_unique<GtestRounds>(front, pool, strategy).release();  // owned by GoogleTest
  // The printer must be last: it then prints "[ RUN ]" after the wait, which keeps the lines of a case
  // together.
  std::unique_ptr<testing::TestEventListener> printer(listeners.Release(listeners.default_result_printer()));
  listeners.Append(rounds);
  if (printer && front.prints) listeners.Append(printer.release());
  for (const RegisteredCase* one : front.cases)
    register_test(one->spec, [rounds, one]() -> testing::Test* {
      return new LabTest(*rounds, *one);  // NOLINT: GoogleTest takes ownership
    });
  for (int round = 0; round < front.rounds && pool.stop_reason().empty(); ++round) {
    // The results decide the verdict, as GoogleTest does not know which failures are expected.
    static_cast<void>(RUN_ALL_TESTS() == 0);
    if (!rounds->wants_another_round()) break;
  }
  rounds->sort_results();
  const std::unique_ptr<testing::TestEventListener> ended(listeners.Release(rounds));
}

int list_by_gtest(const std::vector<const RegisteredCase*>& cases) {
  for (const RegisteredCase* one : cases)
    register_test(one->spec, []() -> testing::Test* { return nullptr; });
  return RUN_ALL_TESTS();
}

}  // namespace o2lab

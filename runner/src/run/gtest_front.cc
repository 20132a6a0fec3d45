// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/gtest_front.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>

#include "base/text/valid_text.h"
#include "judge/failure/headline.h"

namespace o2lab {

namespace {

void register_gtest_case(const CaseSpec& spec, std::function<testing::Test*()> make) {
  testing::RegisterTest(spec.suite.c_str(), spec.name.c_str(), nullptr, nullptr, spec.file.c_str(), spec.line,
                        std::move(make));
}

void report_result_to_gtest(const CaseResult& result, const CaseSpec& spec) {
  if (result.verdict == Verdict::skip) GTEST_SKIP() << result.reason();
  if (result.failed_as_expected()) GTEST_SKIP() << "failed as expected: " << result.expected;
  for (const Finding& message : result.messages) {
    if (is_evidence(message)) continue;
    // GoogleTest writes the text to --gtest_output without checking it.
    const std::string text = to_valid_utf8(message.text);
    if (!message.file.empty())
      ADD_FAILURE_AT(message.file.c_str(), message.line) << text;
    else
      ADD_FAILURE_AT(spec.file.c_str(), spec.line) << result.label(message) << ": " << text;
  }
}

/// Finds out which cases GoogleTest will run after filtering and sharding, and waits for each result.
class GtestResultListener : public testing::EmptyTestEventListener {
 public:
  GtestResultListener(const GtestRun& gtest_run, WorkerPool& pool, Strategy& strategy)
      : gtest_run_(gtest_run), pool_(pool), strategy_(strategy), results_(pool.result().cases) {}

  void OnTestIterationStart(const testing::UnitTest& all, int) override {
    if (std::exchange(started_, true)) return;
    for (int s = 0; s < all.total_test_suite_count(); ++s)
      for (int t = 0; t < all.GetTestSuite(s)->total_test_count(); ++t) {
        const testing::TestInfo& test = *all.GetTestSuite(s)->GetTestInfo(t);
        if (test.should_run() && gtest_run_.skip_reason(case_of(test).spec).empty())
          selected_.push_back(&case_of(test));
      }
    gtest_run_.on_selected(selected_);
  }
  void OnTestStart(const testing::TestInfo& test) override {
    const RegisteredCase& one = case_of(test);
    if (std::find(selected_.begin(), selected_.end(), &one) != selected_.end())
      pool_.run_until(strategy_,
                      [&] { return !unreported_results(one).empty() || gtest_run_.is_settled(one); });
  }

  /// Serves as the body of a test: reports the next result of the case, or a skip if there is none.
  void report_next_result(const RegisteredCase& one) {
    if (unreported_results(one).empty()) {
      std::string reason = gtest_run_.skip_reason(one.spec);
      if (reason.empty() && gtest_run_.is_settled(one)) GTEST_SKIP() << "the case needs no more repetitions";
      // A larger budget would not help a case that has a reason of its own.
      if (!pool_.stop_reason().empty() && (reason.empty() || !pool_.is_out_of_time()))
        reason = pool_.stop_reason();
      CaseResult skipped = result_without_run(one.spec);
      skipped.verdict = Verdict::skip;
      skipped.messages.push_back({reason, one.spec.file, one.spec.line});
      pool_.add(std::move(skipped));
    }
    std::deque<size_t>& indices = unreported_results(one);
    reported_indices_.push_back(indices.front());
    indices.pop_front();
    failed_ = failed_ || results_[reported_indices_.back()].failed();
    report_result_to_gtest(results_[reported_indices_.back()], one.spec);
  }

  bool wants_another_round() {
    return pool_.stop_reason().empty() && !(failed_ && gtest_run_.until_fail) &&
           std::any_of(selected_.begin(), selected_.end(), [&](const RegisteredCase* one) {
             return !gtest_run_.is_settled(*one) || !unreported_results(*one).empty();
           });
  }

  void sort_results() {
    std::vector<CaseResult> sorted;
    std::vector<bool> shown(results_.size());
    for (const size_t at : reported_indices_) {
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
  /// Returns the indices of the results of a case that GoogleTest has not shown yet.
  std::deque<size_t>& unreported_results(const RegisteredCase& one) {
    for (; indexed_result_count_ < results_.size(); ++indexed_result_count_)
      unreported_[results_[indexed_result_count_].full_name()].push_back(indexed_result_count_);
    return unreported_[one.full_name()];
  }

  const GtestRun& gtest_run_;
  WorkerPool& pool_;
  Strategy& strategy_;
  std::vector<CaseResult>& results_;
  std::vector<const RegisteredCase*> selected_;
  std::map<std::string, std::deque<size_t>> unreported_;
  size_t indexed_result_count_ = 0;
  std::vector<size_t> reported_indices_;
  bool started_ = false, failed_ = false;
};

class LabTest : public testing::Test {
 public:
  LabTest(GtestResultListener& rounds, const RegisteredCase& one) : rounds_(rounds), one_(one) {}
  void TestBody() override { rounds_.report_next_result(one_); }

 private:
  GtestResultListener& rounds_;
  const RegisteredCase& one_;
};

}  // namespace

void run_with_gtest(const GtestRun& gtest_run, WorkerPool& pool, Strategy& strategy) {
  testing::GTEST_FLAG(repeat) = 1;  // GoogleTest's loop would not stop after Ctrl-C
  // GoogleTest would print its waiting time, not the duration of the case
  testing::GTEST_FLAG(print_time) = false;
  testing::TestEventListeners& listeners = testing::UnitTest::GetInstance()->listeners();
  auto* rounds =
      std::make_unique<GtestResultListener>(gtest_run, pool, strategy).release();  // owned by GoogleTest
  // GoogleTest's printer must be the last listener. It then prints "[ RUN ]" only after the wait for the
  // result, which keeps the lines of a case together.
  std::unique_ptr<testing::TestEventListener> printer(listeners.Release(listeners.default_result_printer()));
  listeners.Append(rounds);
  if (printer && gtest_run.print_gtest_lines) listeners.Append(printer.release());
  for (const RegisteredCase* one : gtest_run.cases)
    register_gtest_case(one->spec, [rounds, one]() -> testing::Test* {
      return new LabTest(*rounds, *one);  // NOLINT: GoogleTest takes ownership
    });
  for (int round = 0; round < gtest_run.rounds && pool.stop_reason().empty(); ++round) {
    // The results decide the verdict, as GoogleTest does not know which failures are expected.
    static_cast<void>(RUN_ALL_TESTS() == 0);
    if (!rounds->wants_another_round()) break;
  }
  rounds->sort_results();
  const std::unique_ptr<testing::TestEventListener> ended(listeners.Release(rounds));
}

int list_cases_with_gtest(const std::vector<const RegisteredCase*>& cases) {
  for (const RegisteredCase* one : cases)
    register_gtest_case(one->spec, []() -> testing::Test* { return nullptr; });
  return RUN_ALL_TESTS();
}

}  // namespace o2lab

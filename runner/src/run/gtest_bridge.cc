// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/gtest_bridge.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>

#include "base/valid_text.h"
#include "caseapi/case_spec.h"

namespace o2lab {

namespace {

class LabTest : public testing::Test {
 public:
  LabTest(CasePool& pool, const RegisteredCase& wanted, const GtestRun& run, bool& failed)
      : pool_(pool), wanted_(wanted), run_(run), failed_(failed) {}

  void TestBody() override {
    std::string reason = run_.skip_reason(wanted_.spec);
    if (run_.kept != nullptr)
      if (const auto kept = run_.kept->take(wanted_.full_name())) {
        pool_.add(*kept);
        return show(*kept, "");
      }
    if (reason.empty() && run_.answered && run_.answered(wanted_)) GTEST_SKIP() << "the question is answered";
    std::optional<CaseResult> ran;
    if (reason.empty()) ran = pool_.take(wanted_);
    if (!ran && !pool_.stop_reason().empty()) reason = pool_.stop_reason();
    const CaseResult result = ran ? *ran : skipped(reason);
    pool_.add(result);
    run_.finished(result);
    if (ran && ran->verdict == Verdict::skip) reason = ran->reason();  // it was interrupted
    show(result, reason);
  }

 private:
  void show(const CaseResult& result, const std::string& reason) {
    if (result.verdict == Verdict::skip) GTEST_SKIP() << reason;
    if (result.failed_as_expected()) GTEST_SKIP() << "failed as expected: " << result.expected;
    failed_ = failed_ || result.failed();
    hand_over(result);
  }

  CaseResult skipped(const std::string& reason) const {
    CaseResult result = result_without_run(wanted_.spec);
    result.verdict = Verdict::skip;
    result.messages.push_back({reason, wanted_.spec.file, wanted_.spec.line});
    return result;
  }

  void hand_over(const CaseResult& result) {
    for (const Finding& message : result.messages) {
      const bool placed = !message.file.empty();
      // GoogleTest writes the text to --gtest_output without checking it.
      const std::string text = valid_utf8(message.text);
      if (placed)
        ADD_FAILURE_AT(message.file.c_str(), message.line) << text;
      else
        ADD_FAILURE_AT(wanted_.spec.file.c_str(), wanted_.spec.line)
            << name_of(result.failure) << ": " << text;
    }
  }

  CasePool& pool_;
  const RegisteredCase& wanted_;
  const GtestRun& run_;
  bool& failed_;  ///< true once any case has failed
};

/// Tells the pool which cases GoogleTest will run, after filters and sharding, and waits for each result.
class RoundListener : public testing::EmptyTestEventListener {
 public:
  RoundListener(CasePool& pool, const GtestRun& run) : pool_(pool), run_(run) {
    for (const RegisteredCase& one : all_cases()) cases_[one.full_name()] = &one;
  }

  void OnTestIterationStart(const testing::UnitTest& all, int) override {
    std::vector<const RegisteredCase*> round;
    for (int s = 0; s < all.total_test_suite_count(); ++s)
      for (int t = 0; t < all.GetTestSuite(s)->total_test_count(); ++t) {
        const testing::TestInfo& test = *all.GetTestSuite(s)->GetTestInfo(t);
        const RegisteredCase* one = find(test);
        if (test.should_run() && one != nullptr && run_.skip_reason(one->spec).empty()) round.push_back(one);
      }
    if (run_.begins) run_.begins(round);
    pool_.begin(round);
    round_ = std::move(round);
  }
  void OnTestStart(const testing::TestInfo& test) override {
    const RegisteredCase* one = find(test);
    if (one != nullptr && !is_kept(*one) && run_.skip_reason(one->spec).empty()) pool_.await(*one);
  }

  /// True if none of the round's cases needs to run in the next round.
  bool nothing_is_left() const {
    return std::all_of(round_.begin(), round_.end(), [&](const RegisteredCase* one) {
      return run_.answered && run_.answered(*one) && !is_kept(*one);
    });
  }

 private:
  bool is_kept(const RegisteredCase& one) const {
    return run_.kept != nullptr && run_.kept->waits(one.full_name());
  }
  const RegisteredCase* find(const testing::TestInfo& test) const {
    const auto found = cases_.find(fmt::format("{}.{}", test.test_suite_name(), test.name()));
    return found == cases_.end() ? nullptr : found->second;
  }
  CasePool& pool_;
  const GtestRun& run_;
  std::vector<const RegisteredCase*> round_;
  std::map<std::string, const RegisteredCase*> cases_;
};

}  // namespace

bool run_by_gtest(CasePool& pool, const GtestRun& run) {
  testing::TestEventListeners& listeners = testing::UnitTest::GetInstance()->listeners();
  auto* rounds = std::make_unique<RoundListener>(pool, run).release();  // GoogleTest owns it until Release()
  bool failed = false;
  // The printer must be last: it then prints "[ RUN ]" after the wait, which keeps the lines of a case
  // together.
  testing::TestEventListener* printer = listeners.Release(listeners.default_result_printer());
  listeners.Append(rounds);
  if (printer != nullptr) listeners.Append(printer);
  for (const RegisteredCase& one : all_cases()) {
    if (!run.wanted(one)) continue;
    testing::RegisterTest(one.spec.suite.c_str(), one.spec.name.c_str(), nullptr, nullptr,
                          one.spec.file.c_str(), one.spec.line,
                          [&pool, &one, &run, &failed]() -> testing::Test* {
                            return new LabTest(pool, one, run, failed);  // NOLINT: GoogleTest takes ownership
                          });
  }
  for (int round = 0; round < run.repeat && pool.stop_reason().empty(); ++round) {
    // The results decide the verdict, as GoogleTest does not know which failures are expected.
    static_cast<void>(RUN_ALL_TESTS() == 0);
    if (rounds->nothing_is_left() || (failed && run.until_fail)) break;
  }
  const std::unique_ptr<testing::TestEventListener> ended(listeners.Release(rounds));
  return !failed;
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/target_failure.h"

#include <gtest/gtest.h>

#include "judge/results_for_test.h"

namespace o2lab {
namespace sought_failure_test {

const FailureSignature kBug{"KERNEL", "node 2: it is stuck", "WARNING in here"};
const FailureSignature kOther{"TIMEOUT", "waited # for the moon", ""};

FailureSignature chosen(const std::vector<FailureSignature>& bad_end) {
  return choose_target_failure({}, bad_end, {}).value().signature;
}

FailureSignature of(const Recording& what) {
  return signature_of(recorded("A.a", what));
}

TEST(TargetFailure, IsTheFirstFailureSeenThreeTimes) {
  EXPECT_FALSE(choose_target_failure({}, {}, {}));
  EXPECT_EQ(chosen({kOther, kBug}), kOther) << "equally frequent: the first, for now";
  EXPECT_EQ(chosen({kOther, kBug, kBug}), kBug);
  EXPECT_EQ(chosen({kBug, kOther, kBug, kBug, kOther, kOther, kOther}), kBug)
      << "later failures change nothing";
}

TEST(TargetFailure, IsTheFindingThatTheGoodEndDoesNotHave) {
  const FailureSignature old = of(record_warning), both = of([](CaseRecord&record) {
                                                     record_warning(record);
                                                     record_kasan(record);
                                                   });
  const TargetFailure sought = choose_target_failure({}, {both, old, both, old, both}, {old}).value();
  EXPECT_NE(signature_text(sought.signature).find("KASAN"), std::string::npos);
  EXPECT_EQ(sought.is_reproduced_by(both), true);
  EXPECT_EQ(sought.is_reproduced_by(old), false);
  EXPECT_EQ(sought.is_reproduced_by(of(record_timeout)), std::nullopt);
}

TEST(TargetFailure, UnrelatedFailureThatMayHideTheTargetIsInconclusive) {
  const auto at = [](int line, const char* seen) {
    return of([&](CaseRecord& record) { record_script_failure(record, line, seen); });
  };
  const TargetFailure sought =
      choose_target_failure({}, {at(7, "EIO"), at(7, "EIO")}, {at(3, "gone")}).value();
  EXPECT_EQ(sought.is_reproduced_by(at(3, "gone")), std::nullopt);
  EXPECT_EQ(sought.is_reproduced_by(at(7, "1")), std::nullopt);
  EXPECT_EQ(choose_target_failure({}, {at(7, "a"), at(7, "b"), at(7, "c")}, {})
                .value()
                .is_reproduced_by(at(7, "d")),
            true)
      << "a text that differs in every run does not count";
}

TEST(TargetFailure, SymptomTakesPrecedenceOverTheFirstFailure) {
  const Symptom symptom{"", "stuck for [0-9]+ s"};
  CaseResult result;
  result.verdict = Verdict::fail;
  result.failure = FailureClass::expectation;
  result.messages.push_back({"node2 stuck for 12 s", "", 0});
  const auto sought = choose_target_failure(symptom, {kOther, kOther, kOther}, {});
  ASSERT_TRUE(sought);
  EXPECT_EQ(sought->is_reproduced_by(bisect_signature(symptom, result, "/nowhere")), true);
  result.messages.front().text = "another";
  EXPECT_EQ(sought->is_reproduced_by(bisect_signature(symptom, result, "/nowhere")), std::nullopt);
}

}  // namespace sought_failure_test
}  // namespace o2lab

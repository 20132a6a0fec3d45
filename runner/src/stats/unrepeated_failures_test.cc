// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/unrepeated_failures.h"

#include <gtest/gtest.h>

#include "base/text/strings.h"

namespace o2lab {
namespace unrepeated_failures_test {

/// Each word is the result of one day. Its first letter is k (KVM), r (KVM in real time), t (TCG) or u
/// (unknown); K and T are retries in real time. A second letter is the finding of a failure, which is excused
/// if it is x. The first letters 1 and 2 are TCG with two shapes.
std::vector<StoredCase> history_of(const std::string& words) {
  const std::map<char, AccelAndClock> kLetters{
      {'k', {"kvm", "skip"}}, {'r', {"kvm", "real"}}, {'t', {"tcg", "auto"}}, {'u', {}},
      {'K', {"kvm", "real"}}, {'T', {"tcg", "real"}}, {'1', {"tcg", "auto"}}, {'2', {"tcg", "auto"}}};
  std::vector<StoredCase> out;
  for (const std::string& word : split_words(words)) {
    StoredCase one;
    one.name = word;
    one.run_id = std::to_string(out.size());
    one.started_ns = Duration(std::chrono::days(out.size())).count();
    one.accel_and_clock = kLetters.at(word[0]);
    if (word[0] == 'K' || word[0] == 'T') one.retry_reasons = {"its nodes were late"};
    if (word[0] == '1' || word[0] == '2') one.shape = word[0] == '1' ? "sparse" : "reversed";
    one.verdict = word.size() == 1 ? "pass" : "fail";
    if (word.size() > 1) one.findings = {{{FindingKind::timeout, word.substr(1), ""}}};
    if (word.ends_with("x")) one.expected_failure_reason = "a known bug";
    out.push_back(one);
  }
  return out;
}

CaseResults pointers_to(const std::vector<StoredCase>& all) {
  CaseResults out;
  for (const StoredCase& one : all) out.push_back(&one);
  return out;
}

/// Returns the words without those of inconclusive passes, and after a slash that of the unrepeated failure.
std::string judge(const std::string& words) {
  const std::vector<StoredCase> all = history_of(words);
  CaseResults earlier = pointers_to(all);
  earlier.pop_back();
  const FollowedFindings followed = follow_findings(earlier, {&all.back()});
  std::string out;
  for (const StoredCase& one : all)
    if (!followed.inconclusive_passes.contains(&one)) out += one.name + " ";
  return followed.unrepeated ? out + "/ " + followed.unrepeated->result->name : trimmed(out);
}

Novelty novelty_of_last(const std::string& words) {
  const std::vector<StoredCase> all = history_of(words);
  CaseResults earlier = pointers_to(all);
  earlier.pop_back();
  return classify_findings(earlier, {&all.back()}).at(0).novelty;
}

TEST(UnrepeatedFailures, AnotherAcceleratorOrClockDecidesNothing) {
  EXPECT_EQ(judge("kA t"), "kA / kA");
  EXPECT_EQ(judge("tA k k"), "tA / tA");
  EXPECT_EQ(judge("kA r"), "kA / kA");
  EXPECT_EQ(novelty_of_last("kA t kA"), Novelty::continuing);
}

TEST(UnrepeatedFailures, AnotherShapeDecidesNothing) {
  EXPECT_EQ(judge("1A 2 2"), "1A / 1A");
  EXPECT_EQ(novelty_of_last("1A 2 1A 2 1A"), Novelty::continuing);
  for (const char* words : {"1A 1", "tA 2", "1A t"}) EXPECT_EQ(judge(words), words);
}

TEST(UnrepeatedFailures, OtherFailuresDoNotCloseAFinding) {
  EXPECT_EQ(judge("kA tx"), "kA tx / kA");
  EXPECT_EQ(judge("kA tB t"), "kA tB t / kA");
  EXPECT_EQ(judge("tA t kA t"), "tA t kA / kA");
  EXPECT_EQ(judge("uA kA t"), "uA kA / kA");
}

TEST(UnrepeatedFailures, AFindingThatReturnsIsNew) {
  EXPECT_EQ(novelty_of_last("kA tB t t tB"), Novelty::is_new) << "beside an unrepeated one";
  EXPECT_EQ(novelty_of_last("TA t t tA"), Novelty::is_new) << "after a failure in a retry";
  EXPECT_EQ(novelty_of_last("tA k k kA"), Novelty::is_new) << "under the accelerator of the passes";
}

TEST(UnrepeatedFailures, PassesCountBeforeTheFailureAndAfterItsFix) {
  EXPECT_EQ(judge("t kA"), "t kA");
  EXPECT_EQ(judge("kA t k t"), "kA k t");
}

TEST(UnrepeatedFailures, TheClockOfARetryDoesNotCount) {
  for (const char* words : {"TA t", "KA k", "kA K"}) EXPECT_EQ(judge(words), words);
}

TEST(UnrepeatedFailures, AnyPassCountsIfBothShowTheFindingOrOneIsUnknown) {
  for (const char* words : {"tA kA t", "uA t", "kA u"}) EXPECT_EQ(judge(words), words);
}

TEST(UnrepeatedFailures, AFailureExpiresAfterThirtyDays) {
  std::string words = "kA";
  for (int day = 1; day < 30; ++day) words += " t";
  EXPECT_EQ(judge(words), "kA / kA");
  EXPECT_EQ(judge(words + " t"), "kA t");
}

TEST(UnrepeatedFailures, TheGoodEndHasTheAcceleratorOfTheFinding) {
  const std::vector<StoredCase> all = history_of("k t kA k t t");
  EXPECT_EQ(last_pass_with({"kvm", "skip"}, pointers_to(all), "5"), &all[3]);
  EXPECT_EQ(last_pass_with({"kvm", "skip"}, pointers_to(all), "1"), all.data());
  EXPECT_EQ(last_pass_with({"kvm", "real"}, pointers_to(all), "5"), nullptr);
}

}  // namespace unrepeated_failures_test
}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/repeat_commands.h"

#include <gmock/gmock.h>

#include "base/shell_words.h"
#include "worker/kvm_choice.h"

namespace o2lab {
namespace repeat_commands_test {

using testing::ElementsAre;

RunOptions typed(const std::vector<std::string>& args, const std::string& variables = "") {
  RunOptions out;
  out.command_args = args;
  out.command = variables + "o2lab " + shell_line(args);
  out.topology = "auto";
  return out;
}

CaseResult result_of(const std::string& name, Verdict verdict, const AccelAndClock& used) {
  CaseResult out;
  out.suite = "A";
  out.name = name;
  out.verdict = verdict;
  out.accel_and_clock = used;
  return out;
}

TEST(RepeatCommands, ReplaceTheAcceleratorAndTheClock) {
  EXPECT_THAT(
      commands_to_repeat_failures(
          typed({"run", "--accel=auto", "--suite", "d", "--", "make", "--clock", "x"}, "SERIES='a b' "),
          {result_of("One", Verdict::fail, {"kvm", "skip"})}),
      ElementsAre("SERIES='a b' o2lab run --suite d --accel kvm --clock skip -- make --clock x"));
}

TEST(RepeatCommands, AreMissingWithoutAFailureThatHasRun) {
  EXPECT_THAT(commands_to_repeat_failures(typed({"run"}), {result_of("One", Verdict::pass, {"tcg", "auto"}),
                                                           result_of("Two", Verdict::error, {})}),
              ElementsAre());
}

TEST(RepeatCommands, AScriptInRealTimeSharesTheCommandOfOtherCases) {
  EXPECT_THAT(commands_to_repeat_failures(typed({"run"}), {result_of("One", Verdict::fail, {"tcg", ""}),
                                                           result_of("Two", Verdict::fail, {"tcg", "auto"})}),
              ElementsAre("o2lab run --accel tcg --clock auto"));
}

TEST(RepeatCommands, AMixedRunGetsOneForEachAcceleratorAndKeepsItsTimeouts) {
  const std::vector<CaseResult> cases{result_of("One", Verdict::fail, {"kvm", "real"}),
                                      result_of("Two", Verdict::fail, {"tcg", "auto"}),
                                      result_of("Three", Verdict::pass, {"tcg", "auto"})};
  EXPECT_THAT(commands_to_repeat_failures(typed({"run"}), cases),
              ElementsAre("o2lab run --accel kvm --clock real --topology auto --gtest_filter=A.One",
                          "o2lab run --accel tcg --clock auto --gtest_filter=A.Two"));
  for (const std::string option : {"--baseline", "--against"})
    EXPECT_EQ(commands_to_repeat_failures(typed({"run", option, "debian"}), cases).back(),
              "o2lab run " + option + " debian --accel tcg --clock auto");
}

TEST(ApplyAccelAndClock, SkipsTimeOnAnUnapprovedHostToo) {
  RunOptions options;
  apply_accel_and_clock(options, {"kvm", "skip"});
  EXPECT_EQ(requested_accel_and_clock(options), (AccelAndClock{"kvm", "skip"}));
  EXPECT_TRUE(skips_time_under_kvm(options));
}

TEST(ApplyAccelAndClock, LeavesTheChoiceOfTheUser) {
  RunOptions options;
  options.accel = Accel::tcg;
  apply_accel_and_clock(options, {"kvm", "8"});
  EXPECT_EQ(requested_accel_and_clock(options), (AccelAndClock{"tcg", ""}));
  options.clock = parse_clock_speed("real");
  apply_accel_and_clock(options, {"tcg", "auto"});
  EXPECT_EQ(requested_accel_and_clock(options), (AccelAndClock{"tcg", "real"}));
}

}  // namespace repeat_commands_test
}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_strategy.h"

#include <gtest/gtest.h>

#include "base/text/parse_json.h"
#include "base/text/pattern.h"
#include "report/conclusion.h"
#include "run/fake_worker_pool_for_test.h"
#include "sweep/sweep_finding.h"
#include "sweep/sweep_report.h"
#include "sweep/sweep_trials.h"

namespace o2lab::sweep_strategy_test {

using Names = std::vector<std::string>;

/// Node 1 asks both peers about two locks, and then commits twice.
std::vector<ClusterMessage> recording() {
  std::vector<ClusterMessage> out;
  for (const char* lock : {"A", "B"})
    for (const int peer : {2, 3}) {
      out.push_back({1, peer, "ASK", false, {{"lock", lock}}});
      out.push_back({peer, 1, "ASK", true, {{"lock", lock}}});
    }
  out.insert(out.end(), 2, write_as_message(1, "commit"));
  return out;
}

Names point_names(const PointRules& rules, const std::vector<ClusterMessage>& messages = recording()) {
  Names out;
  for (const SweepPoint& point : derive_points(messages, rules)) out.push_back(point.name);
  return out;
}

TEST(SweepPoints, KeepEachPositionOfABroadcastAndMergeLocksAndPeers) {
  EXPECT_EQ(point_names({}), (Names{"ASK", "ASK-reply", "ASK-nth2", "commit", "ASK-nth4-after"}));
  EXPECT_EQ(point_names({{"commit"}, false, "each", 3}),
            (Names{"commit-master_all", "commit-master_node2", "commit-master_node3"}));
  EXPECT_EQ(point_names({{"commit"}, true}),
            (Names{"ASK", "ASK-reply", "ASK-nth2", "ASK-reply-from3", "commit", "ASK-nth4", "ASK-nth4-after",
                   "ASK-reply-from3-nth2", "commit-nth2"}));
}

TEST(SweepPoints, KeepEveryWriteOfARecovery) {
  std::vector<ClusterMessage> writes;
  for (const int node : {1, 1, 2})
    for (const char* kind : {"allocator", "inode"}) writes.push_back(write_as_message(node, kind));
  EXPECT_EQ(point_names({}, writes), (Names{"allocator", "inode", "allocator-nth2", "inode-nth2"}));
  EXPECT_EQ(point_names({.has_recovery = true}, writes),
            (Names{"allocator", "inode", "allocator-nth2", "inode-nth2", "allocator-nth3", "inode-nth3"}));
}

TEST(SweepPoints, SeparateDentryOpenAndInodeLocks) {
  std::vector<ClusterMessage> messages;
  for (const char* lock : {"W01", "M01", "M02", "N01", "5/1a"})
    messages.push_back({1, 2, "ASK", false, {{"lock", lock}}});
  EXPECT_EQ(point_names({}, messages),
            (Names{"ASK", "ASK-nth5-after", "ASK-dentry", "ASK-dentry-after", "ASK-inode",
                   "ASK-inode-nth2-after", "ASK-open", "ASK-open-after"}));
  const FaultTrigger dentry = derive_points(messages, {{"*-dentry"}}).at(0).trigger;
  EXPECT_TRUE(trigger_matches(dentry, messages[3]));
  EXPECT_FALSE(trigger_matches(dentry, messages[1]));
}

TEST(SweepPoints, EachBelongsToOneShard) {
  for (const SweepPoint& point : derive_points(recording(), {})) {
    int shards = 0;
    for (int index = 0; index < 3; ++index)
      shards += SweepSettings{.shard_index = index, .shard_count = 3}.selects(point) ? 1 : 0;
    EXPECT_EQ(shards, 1);
  }
}

TEST(SweepFinding, ACauseNamesNoNodeLockOrLine) {
  EXPECT_EQ(cause_of({"my.sh:7: node2 holds M0000000000000000000205c1a2b3d4\nmore"}), "# holds #");
  EXPECT_EQ(name_for_cause("# 3 <Holds> ../#", {{"holds"}}), "holds-2");
}

class SweepStrategyTest : public StrategyTest {
 protected:
  /// Returns the points that have run. Those that match `failing` fail.
  Names sweep(const std::string& failing, const SweepState& state = {}) {
    SweepStrategy::Options options{.scenarios = {fake_case("S").spec},
                                   .position = SweepPosition(dir_.path() / "position")};
    options.kernel.info = nlohmann::json::object();
    Bug bug;
    bug.id = "bug";
    bug.case_name = "Fake.S";
    bug.symptom.finding_regex = "waited";
    if (excused_recordings_ > 0)
      options.known.excuse_known_bugs([bug](const std::string&) { return KernelBugs{{bug}}; });
    SweepStrategy strategy(run_, state, options);
    FakeWorkerPool& pool = make_pool([&](const Trial& trial) {
      if (trial.as.empty() && has_section_)
        write_file(sweep_trial_file(run_dir_, trial.repetition),
                   nlohmann::json{{"points", derive_points(recording(), {})},
                                  {"events", 10},
                                  {"resets_omitted_for", resets_omitted_for_}}
                       .dump());
      if (excused_recordings_-- > 0) return timed_out();
      if (trial.as == "S/commit") return commit_result_;
      return wildcard_matches(failing, trial.as) ? timed_out() : passed();
    });
    strategy.run(pool);
    code_ = *pool.run_to_end(strategy).code;
    return pool.each(&Trial::as);
  }

  RunOptions run_;
  bool has_section_ = true;
  CaseResult commit_result_ = skipped_by_its_body();
  std::string resets_omitted_for_;
  int excused_recordings_ = 0;
  int code_ = -1;
};

TEST_F(SweepStrategyTest, RecordsAgainAfterAKnownBug) {
  excused_recordings_ = 2;
  EXPECT_EQ(sweep("none").size(), 3U + 5U);
  EXPECT_EQ(code_, 0);
  excused_recordings_ = 3;
  EXPECT_EQ(sweep("none").size(), 3U);
  EXPECT_EQ(code_, 4);
}

TEST_F(SweepStrategyTest, ReportsTheBugForWhichResetsWereOmitted) {
  sweep("none");
  EXPECT_EQ(sweep_summary(SweepState::load(run_dir_)).find("omitted"), std::string::npos);
  resets_omitted_for_ = "lost-message";
  sweep("none");
  EXPECT_NE(sweep_summary(SweepState::load(run_dir_)).find("because of the known bug lost-message"),
            std::string::npos);
}

TEST_F(SweepStrategyTest, MergesEqualFailuresAndRepeatsTheFirst) {
  EXPECT_EQ(sweep("*nth*"),
            (Names{"", "S/ASK-nth2", "S/ASK-nth2", "S/ASK", "S/commit", "S/ASK-nth4-after", "S/ASK-reply"}));
  EXPECT_EQ(code_, 1);
  const SweepState state = SweepState::load(run_dir_);
  EXPECT_EQ(summary_line(count_tests(pool_->result())), "2 passed, 2 failed, 1 skipped")
      << "the recording and the repetition are no points";
  ASSERT_EQ(state.findings.size(), 1U);
  EXPECT_TRUE(state.findings[0].is_confirmed);
  EXPECT_EQ(state.points[2].outcome, PointOutcome::not_reached);
  EXPECT_TRUE(read_file(run_dir_ / "findings" / state.findings[0].name / "steps.sh")
                  .ends_with("fault kill sender --before ASK --nth 2 --in-section\nscenario Fake.S\n"));
}

TEST_F(SweepStrategyTest, ResumesOnlyThePointsWithoutAnOutcome) {
  commit_result_ = infrastructure_error();
  sweep("none");
  EXPECT_EQ(code_, 3);
  commit_result_ = passed();
  EXPECT_EQ(sweep("none", SweepState::load(run_dir_)), Names{"S/commit"});
  EXPECT_EQ(count_tests(pool_->result()).passed, 5);
  EXPECT_EQ(code_, 0);
}

TEST_F(SweepStrategyTest, ContinuesWithThePointsThatHaveNotRunOrHaveAFinding) {
  commit_result_ = infrastructure_error();
  sweep("*reply");
  EXPECT_EQ(sweep("none"), (Names{"", "S/commit", "S/ASK-reply", "S/ASK-nth2", "S/ASK", "S/ASK-nth4-after"}));
}

TEST_F(SweepStrategyTest, AScenarioThatFailsOrHasNoSectionIsNoPass) {
  EXPECT_EQ(sweep("*"), Names{""});
  EXPECT_EQ(code_, 1);
  has_section_ = false;
  sweep("none");
  EXPECT_EQ(code_, 2);
}

}  // namespace o2lab::sweep_strategy_test

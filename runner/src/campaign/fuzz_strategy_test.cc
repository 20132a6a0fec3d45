// SPDX-License-Identifier: GPL-2.0-or-later
#include "campaign/fuzz_strategy.h"

#include <gmock/gmock.h>

#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "bugs/bug.h"
#include "run/fake_worker_pool_for_test.h"
#include "script/script_case.h"

namespace o2lab {
namespace fuzz_strategy_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;

ShrunkFinding finding_of(const std::string& symptom, const std::string& operations) {
  return {
      parse_fuzz_program("volume ocfs2\n" + operations), {symptom, "it's \"wrong\""}, {symptom}, 40, true};
}

class FuzzStrategyTest : public StrategyTest {
 protected:
  /// Runs one search that yields `found`. A program fails on the kernels for which `fails_on` returns true.
  Strategy::Conclusion fuzz(const std::vector<ShrunkFinding>& found,
                            const std::function<bool(const std::string&)>& fails_on) {
    // A pending suspect makes the strategy start one job although no time is left.
    FuzzState state{{.reference = "stock@none"}};
    state.suspects.emplace_back();
    KernelBuild kernel;
    kernel.flavour = "stock";
    kernel.info = nlohmann::json::object();
    strategy_.emplace(run_, state, FuzzStrategy::Options{{}, kernel, "stock@none"});
    FakeWorkerPool& pool = make_pool([&](const Trial& trial) {
      const fs::path file = fuzz_trial_file(run_dir_, trial.repetition);
      nlohmann::json output = parse_json(read_file(file));
      output["finished"] = true;
      output["findings"] = nlohmann::json::array();
      if (output.contains("job")) output["job"] = FuzzJob{.shrunk = found, .counters = counters_};
      for (const ShrunkFinding& one : found)
        if (fails_on(trial.kernel)) output["findings"].push_back(one.finding);
      write_file(file, output.dump());
      return passed();
    });
    strategy_->run(pool);
    kernels_ = pool.each(&Trial::kernel);
    return strategy_->conclude(pool);
  }

  RunOptions run_;
  FuzzCounters counters_{.programs = 5};
  std::optional<FuzzStrategy> strategy_;
  std::vector<std::string> kernels_;
};

bool everywhere(const std::string&) {
  return true;
}

TEST_F(FuzzStrategyTest, NoFindingIsSuccess) {
  EXPECT_EQ(fuzz({}, everywhere).code, 0);
}

TEST_F(FuzzStrategyTest, TheSummaryCountsWhatWasNotTested) {
  counters_ = {.volumes = 4,
               .programs = 9,
               .avoided = {{"a", 2}, {"b", 3}},
               .steered_programs = 4,
               .unchecked_volumes = 1};
  EXPECT_THAT(fuzz({}, everywhere).text,
              HasSubstr("avoided   4 programs omitted the trigger of a (2), b (3)\n"
                        "no fsck   on 1 of 4 volumes"));
}

TEST_F(FuzzStrategyTest, DuplicatesShareOneFolderThatTheLabCanLoad) {
  const Strategy::Conclusion end =
      fuzz({finding_of("stale-data", "node1 punch a length=1"),
            finding_of("lost-data", "node1 truncate a size=9\nnode1 punch a length=2")},
           everywhere);
  EXPECT_EQ(end.code, 1);
  EXPECT_THAT(kernels_, ElementsAre("", "", "stock@none"));
  EXPECT_THAT(end.text,
              HasSubstr("stale-data-punch: 1 operation, confirmed on new nodes, also on stock@none\n"));
  const fs::path dir = run_dir_ / "findings/stale-data-punch";
  register_script(dir / "steps.sh", kBugSuite, "StaleDataPunch");
  EXPECT_EQ(parse_bug(read_file(dir / "bug.toml"), dir / "bug.toml").case_name, "Bug.StaleDataPunch");
  EXPECT_EQ(load_script(dir / "steps.sh").volumes, 2);
  EXPECT_THAT(read_file(dir / "report.txt"), HasSubstr("    node1 punch a offset=0 length=1\n"));
  EXPECT_THAT(FuzzState::load(run_dir_).bugs, SizeIs(1));
}

TEST_F(FuzzStrategyTest, AFindingThatIsNotConfirmedStillFailsTheRun) {
  const Strategy::Conclusion end =
      fuzz({finding_of("lost-data", "node1 punch a length=1")}, [](const std::string&) { return false; });
  EXPECT_EQ(end.code, 1);
  EXPECT_THAT(end.text, HasSubstr("did not fail again on new nodes"));
}

TEST_F(FuzzStrategyTest, TheHtmlReportLinksToTheScriptOfEveryFinding) {
  ShrunkFinding rare = finding_of("lost-data", "node1 punch a length=1");
  rare.is_reproducible = false;
  EXPECT_THAT(fuzz({rare}, everywhere).html_section, HasSubstr(R"(href="findings/lost-data/steps.sh")"));
}

TEST_F(FuzzStrategyTest, ResumingKeepsTheWorkOfAJobThatWasKilled) {
  FuzzState state{{.seed = 3, .shard_index = 1, .shard_count = 2}};
  FuzzJob job = state.next_job({}, 60);
  job.shrunk = {finding_of("lost-data", "node1 punch a length=1")};
  fs::create_directories(fuzz_trial_file(run_dir_, 3).parent_path());
  write_file(fuzz_trial_file(run_dir_, 3), nlohmann::json{{"job", job}}.dump());
  state.save(run_dir_);

  FuzzState resumed = FuzzState::load(run_dir_);
  EXPECT_THAT(resumed.bugs, SizeIs(1));
  const FuzzJob next = resumed.next_job({}, 60);
  EXPECT_THAT(next.known, SizeIs(1));
  // The volumes in between belong to the other shard.
  EXPECT_EQ(next.next_volume - job.end_volume, job.end_volume - job.next_volume);
  write_file(run_dir_ / "fuzz.json", "{\"schema\": 1");
  EXPECT_THROW(FuzzState::load(run_dir_), Error);
}

}  // namespace fuzz_strategy_test
}  // namespace o2lab

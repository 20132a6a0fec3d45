// SPDX-License-Identifier: GPL-2.0-or-later
#include "history/stored_runs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "base/error.h"
#include "base/files/temporary_dir.h"
#include "report/example_run_for_test.h"
#include "report/formats/json.h"

namespace o2lab {
namespace stored_runs_test {

TEST(StoredRuns, ReproductionRunIsNotComparedWithOtherRuns) {
  const TemporaryDir dir(testing::TempDir());
  const fs::path run = dir.path() / "run";
  fs::create_directories(run);
  write_file(run / "results.json", "{}");
  EXPECT_EQ(not_comparable_reason(run), "");
  RunHistory history(dir.path() / "history.sqlite");
  for (const char* mark : {"matrix.json", kReproductionFileName}) {
    write_file(run / mark, "{}");
    EXPECT_NE(not_comparable_reason(run), "") << mark;
    EXPECT_THROW(run_id_pattern_from_argument(history, run.native()), Error) << mark;
    fs::remove(run / mark);
  }
}

/// Sets up a repository with results/, another folder elsewhere, and a separate state folder.
class HistoryOfADirectory : public testing::Test {
 protected:
  HistoryOfADirectory() {
    for (const char* name : {"results", "elsewhere"}) fs::create_directories(dir_.path() / name);
    ::setenv("O2LAB_ROOT", dir_.path().c_str(), 1);
    ::setenv("XDG_STATE_HOME", dir_.path().c_str(), 1);
  }
  ~HistoryOfADirectory() override {
    for (const auto& [name, value] : before_)
      if (value)
        ::setenv(name, value->c_str(), 1);
      else
        ::unsetenv(name);
  }
  /// Stores a run in the history, as is done at its end.
  void ran(const char* folder, const char* id) {
    RunResult run = example_run();
    run.id = id;
    const fs::path run_dir = dir_.path() / folder / id;
    fs::create_directories(run_dir);
    write_file(run_dir / "results.json", results_json(run));
    store_in_history(run, run_dir);
  }
  static std::optional<std::string> variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? std::nullopt : std::optional<std::string>(value);
  }
  const std::map<const char*, std::optional<std::string>> before_{
      {"O2LAB_ROOT", variable("O2LAB_ROOT")}, {"XDG_STATE_HOME", variable("XDG_STATE_HOME")}};
  const TemporaryDir dir_{testing::TempDir()};
};

using testing::ElementsAre;

TEST_F(HistoryOfADirectory, RunsInAnotherDirectoryStayOutOfTheUsersHistory) {
  ran("results", "mine");
  ran("elsewhere", "tried");
  EXPECT_THAT(open_history(dir_.path() / "results").run_ids_matching("*"), ElementsAre("mine"));
  EXPECT_THAT(RunHistory().run_ids_matching("*"), ElementsAre("mine"));
  EXPECT_THAT(open_history(dir_.path() / "elsewhere").run_ids_matching("*"), ElementsAre("tried"));
  EXPECT_THAT(open_history_for_run((dir_.path() / "elsewhere/tried").native(), dir_.path() / "results")
                  .run_ids_matching("*"),
              ElementsAre("tried"));
  EXPECT_THAT(open_history_for_run("tried", dir_.path() / "results").run_ids_matching("*"),
              ElementsAre("mine"));
  EXPECT_THROW(open_history(dir_.path() / "typo"), Error);
  EXPECT_FALSE(fs::exists(dir_.path() / "typo"));
}

TEST_F(HistoryOfADirectory, RunDirectoryMayEndWithASlash) {
  ran("results", "mine/");
  EXPECT_THAT(RunHistory().run_ids_matching("*"), ElementsAre("mine/"));
}

TEST_F(HistoryOfADirectory, StartsWithItsRunsFromTheUsersHistory) {
  const RunResult run = example_run();
  const fs::path older = dir_.path() / "elsewhere/older";
  RunHistory().add(run, older);
  ran("results", "mine");
  ran("elsewhere", "newer");
  RunHistory there = open_history(dir_.path() / "elsewhere");
  EXPECT_THAT(there.run_ids_matching("*"), testing::UnorderedElementsAre(run.id, "newer"));
  const std::vector<StoredCase> cases = there.cases("*", run.id);
  ASSERT_EQ(cases.size(), run.cases.size());
  EXPECT_EQ(cases[2].intervals.size(), 3U);
  EXPECT_EQ(cases[2].kernel_reports.size(), 2U);
  EXPECT_THAT(RunHistory().run_ids_matching("*"), testing::UnorderedElementsAre(run.id, "mine"));
}

}  // namespace stored_runs_test
}  // namespace o2lab

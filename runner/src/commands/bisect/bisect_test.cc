// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "commands/bisect/bisect_links.h"
#include "commands/bisect/bisect_record.h"
#include "commands/bisect/bisect_steps.h"

namespace o2lab {
namespace bisect_test {

using testing::ElementsAre;
using testing::HasSubstr;

class BisectStepsTest : public testing::Test {
 protected:
  BisectStepsTest() {
    for (const char* name : {"0001-a.patch", "0002-b.patch", "0003-c.patch", "0004-d.patch"})
      write_file(dir_ / name, fmt::format("why\n---\n--- a/{0}\n+++ b/{0}\n@@ -1 +1 @@\n-a\n+b\n", name));
  }
  BisectSteps read(const fs::path& series) {
    return BisectSteps::read(KernelBuilder(repository_root(), stop_), series, "lab");
  }
  BisectSteps read_steps() { return read(dir_); }
  const TemporaryDir temporary_{testing::TempDir()};
  const fs::path dir_ = temporary_.path();
  StopFd stop_;
};

TEST(BisectRecord, KnowsWhetherTheGoodSideOfAStepWasTried) {
  for (const bool fix : {false, true}) {
    BisectRequest request;
    request.searches_for_fix = fix;
    BisectRecord record("/nowhere", request);
    record.add({3, "fail", "another failure", "", 1});
    EXPECT_EQ(record.has_trial_nearer_good_end(5), !fix);
    EXPECT_EQ(record.has_trial_nearer_good_end(0), fix);
    EXPECT_FALSE(record.has_trial_nearer_good_end(3));
  }
}

TEST_F(BisectStepsTest, SortsADirectoryOfPatchesByName) {
  const BisectSteps patches = read_steps();
  EXPECT_EQ(patches.size(), 4u);
  EXPECT_EQ(patches.step_name(0), "none");
  EXPECT_EQ(patches.step_name(2), "0002-b.patch");
  EXPECT_THAT(patches.part_ends(), ElementsAre(0, 4));
  EXPECT_EQ(patches.first_step_with_part("10"), 0u) << "a series without parts excludes no step";
  EXPECT_EQ(patches.find_step("0"), 0u) << "not 0001-a.patch";
}

TEST_F(BisectStepsTest, RemovesOwnLinksAndThoseOfDeadBisections) {
  const fs::path dead = KernelRef::for_bisection(999999999, "3").dir(dir_);  // above any pid_max
  const fs::path alive = KernelRef::for_bisection(::getpid(), "3").dir(dir_);
  const fs::path of_user = KernelRef("bisect-mine").dir(dir_);
  fs::create_directories(KernelRef::links_dir(dir_));
  for (const fs::path& link : {dead, alive, of_user}) fs::create_symlink("/nowhere", link);
  {
    BisectKernelSymlinks links(dir_);
    EXPECT_FALSE(fs::is_symlink(dead));
    EXPECT_TRUE(fs::is_symlink(alive));
    EXPECT_EQ(links.add_link_for_step("3").dir(dir_), alive);
  }
  EXPECT_FALSE(fs::is_symlink(alive));
  EXPECT_TRUE(fs::is_symlink(of_user));
}

TEST_F(BisectStepsTest, IgnoresTheCoverLetter) {
  write_file(dir_ / "0000-cover-letter.patch", "Subject: [PATCH 0/4]\n---\n a.c | 2 +-\n-- \n2.39.5\n");
  EXPECT_EQ(read_steps().last_patch_name(1), "0001-a.patch");
}

TEST_F(BisectStepsTest, SortsAnMboxByPatchNumber) {
  std::string mbox;
  for (const char* subject : {"2/2] second", "1/2] first"})
    mbox += fmt::format("From x Mon Sep 17 00:00:00 2001\nSubject: [PATCH {}\n\n{}\n", subject,
                        read_file(dir_ / "0001-a.patch"));
  write_file(dir_ / "thread", mbox);
  const BisectSteps patches = read(dir_ / "thread");
  EXPECT_EQ(patches.size(), 2u);
  EXPECT_EQ(patches.step_name(2), "0002-second.patch");
}

TEST_F(BisectStepsTest, PatchesAfterTheEndAreNotBuilt) {
  BisectSteps patches = read_steps();
  patches.drop_patches_after(2);
  EXPECT_EQ(patches.size(), 2u);
  EXPECT_THAT(patches.part_ends(), ElementsAre(0, 2));
}

TEST_F(BisectStepsTest, ReadsOrderAndPartsFromASeriesFile) {
  write_file(
      dir_ / "series",
      "# a comment\n# part x: first\n0002-b.patch # why\n\n0001-a.patch\n# part y: second\n0003-c.patch\n");
  const BisectSteps series = read_steps();
  EXPECT_EQ(series.size(), 3u);
  EXPECT_EQ(series.step_name(1), "0002-b.patch of part x");
  EXPECT_THAT(series.part_ends(), ElementsAre(0, 2, 3));
  EXPECT_EQ(series.find_step("none"), 0u);
  EXPECT_EQ(series.find_step("x"), 2u);
  EXPECT_EQ(series.find_step("0002"), 1u);
  EXPECT_EQ(series.find_step("3"), 3u);
  EXPECT_EQ(series.last_step_of_part("y"), 3u);
  EXPECT_EQ(series.last_step_of_part("z"), 4u);
  EXPECT_EQ(series.first_step_with_part("y"), 3u);
  EXPECT_EQ(series.first_step_with_part(""), 0u);
  EXPECT_THROW(series.find_step("z"), Error);
  EXPECT_THROW(series.find_step("5"), Error);
}

TEST_F(BisectStepsTest, KeyDependsOnTheContentsOfThePatches) {
  const std::string before = read_steps().patches_hash();
  EXPECT_EQ(read_steps().patches_hash(), before);
  write_file(dir_ / "0003-c.patch", "--- a/c\n+++ b/c\n@@ -1 +1 @@\n-a\n+other\n");
  EXPECT_NE(read_steps().patches_hash(), before);
}

TEST_F(BisectStepsTest, AcceptsTheKeyThatEarlierReleasesStoredForADirectory) {
  write_file(dir_ / "0000-cover-letter.patch", "Subject: [PATCH 0/4] all\n\nwhy\n");
  std::string all;
  for (const char* name : {"0001-a.patch", "0002-b.patch", "0003-c.patch", "0004-d.patch"})
    all += read_file(dir_ / name);
  EXPECT_TRUE(read_steps().matches_patches_hash(fmt::format("4-{:016x}", std::hash<std::string>{}(all))));
  EXPECT_TRUE(read_steps().matches_patches_hash(read_steps().patches_hash()));
  EXPECT_FALSE(read_steps().matches_patches_hash("4-0"));
}

TEST_F(BisectStepsTest, RejectsAnEmptySeries) {
  write_file(dir_ / "series", "# nothing\n");
  EXPECT_THROW(read_steps(), Error);
}

TEST_F(BisectStepsTest, RecordSurvivesSavingAndReading) {
  BisectRequest request;
  request.case_name = "Fencing.Hung";
  request.kernel = "debug";
  request.topology = "two-node";
  request.source = "/some/tree";
  request.series = "/some/series";
  request.patches_hash = "4-00";
  request.searches_for_fix = true;
  request.min_patches = 1;
  request.max_patches = 4;
  request.required_confidence = 0.97;
  request.symptom.finding_regex = "it broke";
  request.seed = 77;
  BisectRecord record(dir_, request);
  record.add({4, "fail", "KERNEL: it broke", "cases/x", 2.5, FailureSignature{"KERNEL", "it broke", ""}});
  record.add({2, "pass", "", "cases/y", 1.5});
  record.skip_step(3, "compiling failed");
  record.save();
  const BisectRecord again = BisectRecord::read(dir_);
  EXPECT_EQ(again.json(), record.json());
  EXPECT_EQ(again.request().required_confidence, 0.97);
  EXPECT_TRUE(again.request().searches_for_fix);
  EXPECT_EQ(again.request().symptom, request.symptom);
  EXPECT_EQ(again.request().topology, request.topology);
  EXPECT_EQ(again.request().source, request.source);
  ASSERT_EQ(again.trials().size(), 2u);
  EXPECT_EQ(again.trials()[0].failure, record.trials()[0].failure);
  EXPECT_FALSE(again.trials()[1].failure);
  EXPECT_EQ(again.skipped_steps().at(3), "compiling failed");
  EXPECT_FALSE(fs::exists(dir_ / "bisect.json.part"));
}

TEST_F(BisectStepsTest, RejectsADirectoryWithoutARecord) {
  try {
    BisectRecord::read(dir_);
    FAIL() << "not refused";
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::input);
    EXPECT_THAT(error.what(), HasSubstr("--resume needs the run directory of a bisection"));
  }
}

}  // namespace bisect_test
}  // namespace o2lab

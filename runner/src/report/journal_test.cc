// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/journal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <optional>

#include "base/error.h"
#include "base/files/paths.h"
#include "report/events/run_events.h"
#include "report/example_run_for_test.h"
#include "report/formats/json.h"
#include "report/merge/clock_offset.h"
#include "report/write.h"

namespace o2lab {
namespace progress_test {

using testing::SizeIs;

class JournalTest : public testing::Test {
 protected:
  ~JournalTest() override { fs::remove_all(dir_); }
  Journal begin() {
    RunRequest asked;
    asked.args = {"run", "Fencing.*", "--seed", "7"};
    asked.working_dir = "/somewhere";
    asked.shard = {1, 3};
    asked.cases = {"Fencing.A"};
    asked.kernel_hashes = {{"lab", "abc"}};
    asked.nightly_plan_id = "night";
    asked.gtest_selection = {"Fencing.*", 2};
    return Journal(dir_, asked, run_);
  }
  /// Changes the wall offset of all later sessions by `later`, as if another boot had made them.
  void move_last_sitting(Duration later) {
    const std::string text = read_file(dir_ / Journal::kFileName);
    const size_t last = text.rfind("{\"sitting\"");
    nlohmann::json line = nlohmann::json::parse(text.substr(last, text.find('\n', last) - last));
    line["sitting"]["wall_offset_ns"] = line["sitting"]["wall_offset_ns"].get<int64_t>() + later.count();
    write_file(dir_ / Journal::kFileName,
               text.substr(0, last) + line.dump() + text.substr(text.find('\n', last)));
  }
  fs::path dir_ = make_runtime_dir();
  RunResult run_ = [] {
    RunResult run = example_run();
    run.wall_offset = wall_offset_ns();
    return run;
  }();
};

TEST_F(JournalTest, ReadsWhatItWrote) {
  Journal progress = begin();
  for (const CaseResult& one : run_.cases) progress.add(one);
  const Journal read = Journal::read(dir_);
  EXPECT_EQ(read.request(), progress.request());
  EXPECT_EQ(results_json(read.run()), results_json(run_));  // invalid UTF-8 is replaced in both
  EXPECT_FALSE(read.is_run_finished());
  progress.mark_run_finished();
  EXPECT_TRUE(Journal::read(dir_).is_run_finished());
}

TEST_F(JournalTest, IgnoresIncompleteLastLine) {
  begin().add(run_.cases[0]);
  std::ofstream(dir_ / Journal::kFileName, std::ios::app) << R"({"case":{"suite":"Fen)";
  Journal again = Journal::read(dir_);
  EXPECT_THAT(again.run().cases, SizeIs(1));
  again.begin_session(again.next_lab_number());
  again.add(run_.cases[1]);
  EXPECT_THAT(Journal::read(dir_).run().cases, SizeIs(2));
}

TEST_F(JournalTest, ConvertsClocksAfterAReboot) {
  Journal progress = begin();
  const int lab = progress.next_lab_number();
  progress = Journal();
  progress = Journal::read(dir_);
  progress.begin_session(lab);
  CaseResult later = run_.cases[0];
  later.lab = lab;
  move_last_sitting(1h);
  progress.add(later);
  const Journal read = Journal::read(dir_);
  ASSERT_THAT(read.run().cases, SizeIs(1));
  EXPECT_EQ(read.run().cases[0].started, later.started + 1h);
  EXPECT_EQ(case_files_clock_offset(read.run(), later.folder()), Duration(1h));
  EXPECT_EQ(read.clock_offset_of_lab(lab), Duration(1h));
  EXPECT_EQ(read.clock_offset_of_lab(lab - 1), Duration::zero());

  write_events(dir_ / "events.jsonl", {{later.started, 1, "lab", "before"}});
  write_events(dir_ / fmt::format("events-{}.jsonl", lab), {{later.started, 1, "lab", "after"}});
  EventIndex events;
  EXPECT_EQ(join_events_error(dir_, events, &read), "");
  EXPECT_TRUE(lab_event_files(dir_).empty());
  for (const EventIndex& index : {events, read_events(dir_)}) {
    EXPECT_THAT(index.read(0, later.started, later.started + 2h), SizeIs(1));
    const std::vector<Event> after = index.read(lab, later.started, later.started + 2h);
    ASSERT_THAT(after, SizeIs(1));
    EXPECT_EQ(after[0].at, later.started + 1h);
  }
}

TEST_F(JournalTest, JoinsEventsOnce) {
  begin();
  write_events(dir_ / "events-1.jsonl", {{Clock::now(), 1, "lab", "one"}});
  const std::string part = read_file(dir_ / "events-1.jsonl");
  EventIndex events;
  join_events_error(dir_, events);
  write_file(dir_ / "events-1.jsonl", part);  // as if the process was killed before removing it
  join_events_error(dir_, events);
  EXPECT_THAT(events.read(1, TimePoint(), Clock::now()), SizeIs(1));
}

TEST_F(JournalTest, KeepsTheLastResultOfARepeatedCase) {
  Journal progress = begin();
  CaseResult one = run_.cases[0];
  one.verdict = Verdict::error;
  progress.add(one);
  progress = Journal();
  progress = Journal::read(dir_);
  progress.begin_session(progress.next_lab_number());
  one.verdict = Verdict::pass;
  progress.add(one);
  one.seed += 1;  // next repetition
  progress.add(one);
  const Journal read = Journal::read(dir_);
  ASSERT_THAT(read.run().cases, SizeIs(2));
  EXPECT_EQ(read.run().cases[0].verdict, Verdict::pass);
}

TEST_F(JournalTest, CountsAbortedAttempts) {
  Journal progress = begin();
  CaseResult one = run_.cases[0];
  const fs::path folder = dir_ / case_dir_name(one.full_name());
  EXPECT_EQ(progress.count_crashed_attempts(one.full_name()), 0);
  fs::create_directories(folder);
  EXPECT_EQ(progress.count_crashed_attempts(one.full_name()), 1);
  fs::create_directories(folder.native() + ".2");
  EXPECT_EQ(progress.count_crashed_attempts(one.full_name()), 2);
  // The second attempt has a verdict, after the lab had failed in the first.
  one.attempts = 2;
  one.dir = case_dir_name(one.full_name()) + ".2";
  write_case_reports(one, dir_);
  progress.add(one);
  EXPECT_EQ(Journal::read(dir_).count_crashed_attempts(one.full_name()), 0);
}

TEST_F(JournalTest, LocksTheRun) {
  std::optional<Journal> first = begin();
  EXPECT_THROW(Journal::read(dir_).begin_session(2), Error);
  first.reset();
  EXPECT_NO_THROW(Journal::read(dir_).begin_session(2));
}

TEST_F(JournalTest, MissingFileIsAnInputError) {
  EXPECT_THROW(Journal::read(dir_), Error);
  write_file(dir_ / Journal::kFileName, "{\"asked\":");
  EXPECT_THROW(Journal::read(dir_), Error);
  write_file(dir_ / Journal::kFileName, "{}\n");
  EXPECT_THROW(Journal::read(dir_), Error);
}

}  // namespace progress_test
}  // namespace o2lab

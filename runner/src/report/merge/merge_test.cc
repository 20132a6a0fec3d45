// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/merge/merge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/files/paths.h"
#include "history/history.h"
#include "report/formats/junit.h"
#include "report/formats/ktap.h"
#include "report/html/html.h"
#include "report/merge/clock_offset.h"
#include "report/text/repetitions.h"

namespace o2lab {
namespace merge_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

CaseResult passed(const std::string& name, TimePoint at) {
  CaseResult out;
  out.suite = "S";
  out.name = name;
  out.lab = 1;
  out.started = at;
  out.ended = at + 1s;
  out.artefacts = {{"console", "cases/S." + name + "/node1.console"}};
  return out;
}

MergeInput part(const std::string& id, const std::string& kernel, const std::vector<std::string>& names) {
  MergeInput out;
  out.dir = "/runs/" + id;
  out.run.id = id;
  out.run.started = from_ns(100'000'000'000);
  out.run.kernel.flavour = kernel;
  out.run.kernel.hash = kernel + "-hash";
  for (const std::string& name : names) out.run.cases.push_back(passed(name, out.run.started + 1s));
  out.events = std::vector<Event>{{out.run.started + 1500ms, 1, "lab", "here", {{"of", id}}, 1}};
  return out;
}

std::vector<std::string> names(const RunResult& run) {
  std::vector<std::string> out;
  for (const CaseResult& one : run.cases) out.push_back(one.folder());
  return out;
}

TEST(Merge, CombinesShards) {
  const MergedRun merged = merge_runs({part("1", "lab", {"A", "C"}), part("2", "lab", {"B"})});
  EXPECT_THAT(names(merged.run), ElementsAre("cases/S.A", "cases/S.C", "cases/S.B"));
  EXPECT_THAT(parts_of_merged_run(merged.run), SizeIs(2));
  ASSERT_THAT(merged.case_dirs_to_copy, SizeIs(3));
  EXPECT_EQ(merged.case_dirs_to_copy[0].first, "/runs/1/cases/S.A");
  EXPECT_THAT(merged.missing_result_messages, SizeIs(0));
}

TEST(Merge, EventsOfDifferentHostsStaySeparate) {
  std::vector<MergeInput> parts{part("1", "lab", {"A"}), part("2", "lab", {"B"})};
  const MergedRun merged = merge_runs(parts);
  const std::vector<CaseEvents> events = split_events_by_case(merged.run, merged.events);
  ASSERT_THAT(events, SizeIs(2));
  for (size_t i = 0; i < 2; ++i) {
    ASSERT_THAT(events[i].read(), SizeIs(1)) << "on both hosts, the lab had the number 1";
    EXPECT_EQ(events[i].read()[0].fields["of"], parts[i].run.id);
  }
}

TEST(Merge, KeepsWallTimesOfOtherHosts) {
  std::vector<MergeInput> parts{part("1", "lab", {"A"}), part("2", "lab", {"B"})};
  parts[1].run.wall_offset = 3'600'000'000'000;
  const MergedRun merged = merge_runs(parts);
  EXPECT_EQ(merged.run.wall(merged.run.cases[1].started), parts[1].run.wall(parts[1].run.cases[0].started));
  EXPECT_EQ(case_files_clock_offset(merged.run, "cases/S.B"), Duration(1h));
  EXPECT_EQ(split_events_by_case(merged.run, merged.events)[1].read().at(0).at,
            parts[1].run.started + 1500ms + 1h);
}

TEST(Merge, LegsMayHaveTheSameCase) {
  const MergedRun merged = merge_runs({part("1", "lab", {"A"}), part("2", "debug", {"A"})});
  EXPECT_THAT(names(merged.run), ElementsAre("cases/S.A@lab", "cases/S.A@debug"));
  EXPECT_EQ(leg_name_of(merged.run.cases[1]), "debug");
  EXPECT_EQ(merged.run.cases[1].artefacts[0].path, "cases/S.A@debug/node1.console");
}

TEST(Merge, ReportsDistinguishLegs) {
  const RunResult run = merge_runs({part("1", "lab", {"A"}), part("2", "debug", {"A"})}).run;
  const std::string xml = junit_xml(run);
  EXPECT_THAT(xml, HasSubstr("classname=\"S@lab\" name=\"A\""));
  EXPECT_THAT(xml, HasSubstr("classname=\"S@debug\" name=\"A\""));
  EXPECT_THAT(xml, HasSubstr("name=\"kernel\" value=\"debug "));
  EXPECT_THAT(results_as_ktap(run), HasSubstr("ok 2 S@debug\n"));
  EXPECT_THAT(repeated_case_summary_lines(run), IsEmpty());
  EXPECT_EQ(display_name(run.cases[1]), "S.A (debug)");
}

TEST(Merge, HtmlReportShowsEachPart) {
  std::vector<MergeInput> parts{part("1", "lab", {"A"}), part("2", "debug", {"A"})};
  for (MergeInput& one : parts) one.run.command = "o2lab run --kernel " + one.run.kernel.flavour;
  const MergedRun merged = merge_runs(parts);
  const std::string page = index_html(merged.run, split_events_by_case(merged.run, merged.events));
  EXPECT_THAT(page, HasSubstr("<code>o2lab run --kernel lab</code>"));
  EXPECT_THAT(page, HasSubstr("<code>o2lab run --kernel debug</code>"));
  EXPECT_THAT(page, Not(HasSubstr("This command repeats the run exactly")));
}

TEST(Merge, RejectsDuplicates) {
  EXPECT_THROW(merge_runs({part("1", "lab", {"A"}), part("1", "lab", {"B"})}), Error);
  try {
    merge_runs({part("1", "lab", {"A", "B"}), part("2", "lab", {"B"})});
    FAIL() << "S.B is in both parts";
  } catch (const Error& error) {
    EXPECT_THAT(error.what(), HasSubstr("S.B (1 and 2)"));
  }
}

TEST(Merge, ReportsLostCases) {
  std::vector<MergeInput> parts{part("1", "lab", {"A"})};
  parts[0].request.plan_leg_name = "lab-all";
  const MergedRun merged =
      merge_runs(parts, {{"lab-all", "S.B", 1}, {"lab-all", "S.A", 0}, {"debug-all", "S.A", 2}});
  ASSERT_THAT(merged.missing_result_messages, SizeIs(2));
  EXPECT_THAT(merged.missing_result_messages[0], HasSubstr("S.B: lost: it should have run in shard 1"));
  EXPECT_THAT(names(merged.run),
              ElementsAre("cases/S.B@lab-all", "cases/S.A@lab-all", "cases/S.A@debug-all"));
  EXPECT_EQ(merged.run.unfinished, "cases with lost results: 2");
  EXPECT_EQ(merged.run.cases[0].verdict, Verdict::error);
  EXPECT_EQ(merged.run.cases[1].verdict, Verdict::pass);
}

TEST(Merge, ReportsRequestedCasesThatAreLost) {
  std::vector<MergeInput> parts{part("1", "lab", {"A"})};
  parts[0].request.cases = {"S.A", "S.B"};
  EXPECT_THAT(merge_runs(parts).missing_result_messages, SizeIs(1));
  parts[0].request.args = {"run", "--gtest_filter=S.A"};
  EXPECT_THAT(merge_runs(parts).missing_result_messages, SizeIs(0));
}

TEST(Merge, MissingShardOfAPlanFailsTheRun) {
  std::vector<MergeInput> parts{part("1", "lab", {"A"}), part("2", "lab", {"B"})};
  for (int index = 0; MergeInput & one : parts) {
    one.request.nightly_plan_id = "plan";
    one.request.shard = {index++, 2};
  }
  EXPECT_EQ(merge_runs(parts).run.unfinished, "");
  EXPECT_NE(merge_runs({parts[0]}).run.unfinished.find("only 1 of 2 shards"), std::string::npos);
}

TEST(Merge, TheNameOfALegMayHaveAnAtSign) {
  const MergedRun merged = merge_runs({part("1", "stock@none", {"A"}), part("2", "stock", {"A"})});
  EXPECT_EQ(leg_name_of(merged.run.cases[0]), "stock@none");
}

TEST(Merge, SamePartsGiveTheSameId) {
  const std::vector<MergeInput> parts{part("1", "lab", {"A"}), part("2", "lab", {"B"})};
  EXPECT_EQ(merge_runs(parts).run.id, merge_runs({parts[1], parts[0]}).run.id);
  EXPECT_NE(merge_runs(parts).run.id, merge_runs({parts[0]}).run.id);
}

TEST(Merge, WritesVerdictsWithNewPaths) {
  const fs::path dir = make_runtime_dir();
  std::vector<MergeInput> parts{part("1", "lab", {"A"}), part("2", "debug", {"A"})};
  parts[1].run.wall_offset = 3'600'000'000'000;
  const RunResult run = merge_runs(parts).run;
  const fs::path folder = dir / run.cases[1].folder(), own = dir / "own.json";
  fs::create_directories(folder);
  write_file(own, "of the part");
  fs::create_hard_link(own, folder / "verdict.json");
  write_merged_verdicts(run, dir);
  const auto verdict = nlohmann::json::parse(read_file(folder / "verdict.json"));
  EXPECT_EQ(verdict["dir"], "cases/S.A@debug");
  EXPECT_EQ(verdict["artefacts"][0]["path"], "cases/S.A@debug/node1.console");
  EXPECT_EQ(verdict["started_ns"], to_ns(parts[1].run.cases[0].started)) << "on the clock of its other files";
  EXPECT_EQ(read_file(own), "of the part");
  fs::remove_all(dir);
}

class MergedHistory : public testing::Test {
 protected:
  ~MergedHistory() override { fs::remove_all(dir_); }
  fs::path dir_ = make_runtime_dir();
  RunHistory history_{dir_ / "history.db"};
};

TEST_F(MergedHistory, StoresEachCaseOnce) {
  const std::vector<MergeInput> parts{part("1", "lab", {"A"}), part("2", "debug", {"A"})};
  for (const MergeInput& one : parts) history_.add(one.run, one.dir);
  const RunResult run = merge_runs(parts).run;
  EXPECT_TRUE(store_merged_run_in_history(history_, run, dir_, {"1", "2"}));
  EXPECT_THAT(history_.cases("*"), SizeIs(2));
  EXPECT_THAT(history_.run_ids_matching("*"),
              testing::UnorderedElementsAre(run.id + "-lab", run.id + "-debug"));
  EXPECT_EQ(history_.cases("*", run.id + "-debug")[0].kernel_hash, "debug-hash");
  EXPECT_FALSE(store_merged_run_in_history(history_, run, dir_));
  EXPECT_TRUE(store_merged_run_in_history(history_, run, dir_, history_.run_ids_matching(run.id + "-*")));
  EXPECT_THAT(history_.cases("*"), SizeIs(2));
}

TEST_F(MergedHistory, ImportsLegsSeparately) {
  RunResult run = merge_runs({part("1", "lab", {"A"}), part("2", "debug", {"A"})}).run;
  EXPECT_TRUE(import_run(history_, run, dir_));
  EXPECT_THAT(history_.run_ids_matching(run.id + "-*"), SizeIs(2));
  run.statistics = nullptr;
  run.id = "one";
  EXPECT_TRUE(import_run(history_, run, dir_));
  EXPECT_THAT(history_.run_ids_matching("one*"), ElementsAre("one"));
}

TEST_F(MergedHistory, EarlierMergedRunsCountAsOne) {
  const auto night = [](const std::string& id, int64_t day, Verdict of_debug) {
    std::vector<MergeInput> parts{part(id + "1", "lab", {"A", "B"}), part(id + "2", "debug", {"A", "B"})};
    parts[1].run.cases[0].verdict = of_debug;
    for (MergeInput& one : parts) one.run.wall_offset = day * 86'400'000'000'000;
    return merge_runs(parts).run;
  };
  const RunResult first = night("a", 1, Verdict::fail), now = night("b", 2, Verdict::pass);
  store_merged_run_in_history(history_, first, dir_ / first.id);
  const EarlierResults past = history_.earlier_results(now);
  ASSERT_THAT(past.runs, SizeIs(1));
  EXPECT_EQ(past.runs[0].id, first.id);
  EXPECT_EQ(past.runs[0].passed, 3);
  EXPECT_EQ(past.runs[0].failed, 1);
  const std::vector<CaseKey> keys = case_keys_of(now);
  EXPECT_EQ(past.verdict_letters_by_case.at(keys[0]), "p") << "results of debug do not count for lab";
  EXPECT_EQ(past.verdict_letters_by_case.at(keys[2]), "f");
}

}  // namespace merge_test
}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/html.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <pugixml.hpp>

#include "base/files/temporary_dir.h"
#include "cluster/topology.h"
#include "report/example_run_for_test.h"
#include "report/html/svg.h"
#include "report/html/timeline_labels.h"

namespace o2lab {
namespace html_test {

using testing::HasSubstr;
using testing::Not;

size_t times(const std::string& text, const std::string& word) {
  size_t n = 0;
  for (size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) ++n;
  return n;
}

bool well_formed(const std::string& xml) {
  return static_cast<bool>(pugi::xml_document().load_string(xml.c_str()));
}

TimelineData view_of(std::vector<Event> shown) {
  TimelineData view;
  view.origin.at = example_run().cases[2].started;
  view.shown_events = std::move(shown);
  return view;
}

std::string example_page() {
  return index_html(example_run(), split_events_by_case(example_run(), example_events()));
}

TEST(Html, CasesThatDoNotFitGoToFurtherPages) {
  const RunResult run = example_run();
  std::map<std::string, std::string> pages;
  const OverflowPageWriter further{
      1, [&](const std::string& name, const std::string& text) { pages[name] = text; }};
  const std::string index = index_html(run, split_events_by_case(run, example_events()), {}, further);
  EXPECT_EQ(times(index, "<details class=\"case\""), 1U);
  EXPECT_EQ(times(index, " open><summary>"), 1U) << "a failed case comes first";
  EXPECT_EQ(pages.size(), run.cases.size() - 1);
  for (const auto& [name, page] : pages) {
    const size_t begin = page.find("id=\"", page.find("<details class=\"case")) + 4;
    const std::string id = page.substr(begin, page.find('"', begin) - begin);
    EXPECT_THAT(index, HasSubstr(fmt::format("href=\"{}#{}\"", name, id)));
    EXPECT_EQ(times(index, "id=\"" + id + "\""), 1U) << "other pages link to index.html#" << id;
    EXPECT_THAT(page, HasSubstr("href=\"index.html\""));
  }
}

TEST(Html, VerdictComesFirst) {
  const std::string page = example_page();
  EXPECT_THAT(page, HasSubstr("<h1>3 of 5 cases failed</h1>"));
  EXPECT_LT(page.find("3 of 5 cases failed</h1>"), page.find("What ran"));
  EXPECT_THAT(page, HasSubstr("2 passed, 3 failed, 1 skipped in 164 s, started 2026-11-22 15:50:03 UTC"));
  EXPECT_THAT(page, HasSubstr("three-node: 3 nodes, shared disks: 1, dead threshold 4 samples of 2 s"));
}

TEST(Html, ExplainsLabTimeAndListsTheHostLineByLine) {
  const std::string page = example_page();
  EXPECT_THAT(page, HasSubstr("Lab time: measured by the clock of the nodes"));
  EXPECT_THAT(page, HasSubstr("<dt>Host</dt><dd><details><summary>build7</summary><dl"));
  EXPECT_THAT(page, HasSubstr("<dt>CPUs</dt><dd>2</dd>"));
}

TEST(Html, HeadingOfAComparisonIsItsSummary) {
  RunResult run = example_run();
  run.statistics = {{"comparisons", nlohmann::json::array()}, {"answer", {"A.B fails on <a>", "A.C too"}}};
  const std::string page = index_html(run, split_events_by_case(run, {}), {});
  EXPECT_THAT(page, HasSubstr("<h1>A.B fails on &lt;a&gt;</h1>"));
  EXPECT_THAT(page, HasSubstr("<p>A.C too</p>"));
}

TEST(Html, EscapesTextsOfTheRun) {
  const std::string page = example_page();
  EXPECT_THAT(page, Not(HasSubstr("<script>alert")));
  EXPECT_THAT(page, Not(HasSubstr("<TASK>")));
  EXPECT_THAT(page, Not(HasSubstr("<b>&amp; raw")));
  EXPECT_EQ(times(page, "<script>"), 1U);
  for (const char c : page)
    ASSERT_FALSE(static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\t') << int{c};
}

TEST(Html, ShowsAuditsWithFindings) {
  RunResult run = example_run();
  using Outcome = AuditResult::Outcome;
  run.cases[0].audits = {
      {"no_write_after_fence", Outcome::expected, "812 writes", {"node2 <wrote> late"}, 1ms},
      {"views_agree", Outcome::skip, "the case had failed before", {}, 0ms}};
  const std::string page = index_html(run, split_events_by_case(run, {}));
  EXPECT_THAT(
      page,
      HasSubstr(
          "<span class=\"badge pass\">expected</span></td><td>no_write_after_fence</td><td class=\"soft\">812 writes; node2 &lt;wrote&gt; late</td>"));
  EXPECT_THAT(page, HasSubstr("<span class=\"badge skip\">skip</span></td><td>views_agree</td>"));
}

TEST(Html, LinksToTheConsoleLine) {
  const RunResult run = example_run();
  const std::string folder = run.cases[2].folder();
  ReportExtras extras;
  const TemporaryDir dir(testing::TempDir());
  fs::create_directories(dir.path() / folder);
  collect_heartbeats_and_console_logs(run, dir.path(), extras);
  // Written afterwards: consoles are searched, not kept in memory.
  write_file(dir.path() / folder / "node1.console", "booted\nmore\nWARNING: inconsistent lock state\n");
  write_file(dir.path() / folder / "node3.console", "WARNING: inconsistent lock state\n");
  const std::string page = index_html(run, split_events_by_case(run, example_events()), extras);
  EXPECT_THAT(page, HasSubstr("node1: WARNING: inconsistent lock state <a href=\"" + folder +
                              "/node1.console\">node1.console, line 3</a></dd>"));
  EXPECT_THAT(page,
              HasSubstr("+10.700 s <a href=\"" + folder + "/node1.console\">node1.console, line 3</a></h3>"));
  EXPECT_THAT(example_page(), Not(HasSubstr(", line 3"))) << "without a console there is no link";
}

TEST(Html, WarnsThatABundleRunsItsProgram) {
  RunResult run = example_run();
  run.cases[2].artefacts.push_back({"bundle", "bundle.tar.zst"});
  EXPECT_THAT(index_html(run, split_events_by_case(run, {})), HasSubstr("runs the program in the bundle"));
}

TEST(Html, ShowsTimeoutsOfACase) {
  RunResult run = example_run();
  run.cases[0].cluster = cluster_settings(Topology(), 3);
  EXPECT_THAT(
      index_html(run, split_events_by_case(run, {})),
      HasSubstr(
          "<dt>Cluster</dt><dd>three-node, 3 nodes, disk mode, dead after 4 samples of 2 s, o2net idle 4 s, keepalive 1 s, reconnect 1 s, kernel lab</dd>"));
}

TEST(Html, FailureStartsWithItsTimeline) {
  RunResult run = example_run();
  run.cases = {run.cases[0], run.cases[2]};
  const std::string page = index_html(run, split_events_by_case(run, example_events()));
  size_t position = 0;
  for (const char* part : {"</header>", ">First problem<", "<svg class=\"timeline\"", ">Guards<",
                           ">All cases</h2>", ">What ran</h2>", "id=\"Heartbeat.EveryNodeSeesEveryOther\""})
    ASSERT_NE(position = page.find(part, position), std::string::npos) << part << " is out of order";
}

TEST(Html, HeaderHasWarningsSkipsAndOmittedCases) {
  RunResult run = example_run();
  run.cases = {run.cases[0], run.cases[0]};
  run.cases[0].warnings.push_back({.text = "a <warning>"});
  run.cases[1].verdict = Verdict::skip;
  run.cases[1].messages = {{.text = "no such kernel"}};
  run.statistics["omitted_cases"] = 65;
  const std::string page = index_html(run, split_events_by_case(run, {}));
  for (const char* text : {"a &lt;warning&gt;", "no such kernel", "omits 65 standard cases"})
    EXPECT_LT(page.find(text), page.find("</header>")) << text;
}

TEST(Html, TableGroupsCasesBySubject) {
  RunResult run = example_run();
  run.cases = {run.cases[0], run.cases[4], run.cases[0], run.cases[2]};
  const std::string page = index_html(run, split_events_by_case(run, {}));
  EXPECT_EQ(times(page, "<tr class=\"suite\">"), 2U);
  EXPECT_LT(page.find("<b>Fencing</b> <span class=\"late\">1 of 2 failed"),
            page.find("<b>Heartbeat</b></td>"));
  EXPECT_LT(
      page.find(">Fencing.NodeThatLosesOnlyItsHeartbeatDisk</a>", page.find("all-cases\">All cases</h2>")),
      page.find(">Fencing.TwoNodeSplit</a>", page.find("all-cases\">All cases</h2>")));
}

TEST(Html, CountsOnlyTheNodesThatCasesUsed) {
  RunResult run = example_run();
  run.topology_values["cluster"]["nodes"] = 5;
  EXPECT_THAT(index_html(run, split_events_by_case(run, {})),
              HasSubstr("three-node: 3 of its 5 nodes used,"));
}

/// Returns a run of `o2lab try` in which one case passes on the base and fails on each of these kernels.
RunResult run_of_try(const std::vector<std::string>& failing_kernels) {
  RunResult run = example_run();
  run.kernel.flavour = "try-1 against stock@none";
  CaseResult one = run.cases[1];
  run.cases.clear();
  for (const std::string& kernel : failing_kernels) {
    one.flavour = kernel;
    one.dir = fmt::format("cases/A.{}", run.cases.size());
    run.cases.push_back(one);
  }
  one.flavour = "stock@none";
  one.verdict = Verdict::pass;
  run.cases.push_back(one);
  return run;
}

TEST(Html, ReportOfTryOpensWithItsSummary) {
  const RunResult run = run_of_try({"try-1-probes", "try-1", "try-1"});
  ReportExtras extras;
  extras.patch_test = PatchTestSummary{"It breaks\n<A>:\n\n  stale & old\n\nPatch: subject\n", 1, 1};
  const std::string page = index_html(run, split_events_by_case(run, {}), extras);
  EXPECT_THAT(page, HasSubstr("<header class=\"fail\"><h1>It breaks &lt;A&gt;</h1><pre>  stale &amp; old\n\n"
                              "Patch: subject</pre>"));
  EXPECT_THAT(page, HasSubstr("3 of 3 failed with the patch, 0 of 1 failed without the patch"));
  EXPECT_EQ(times(page, "\"remark\">with the patch<"), 3U);
  EXPECT_EQ(times(page, "\"remark\">without the patch<"), 1U);
  EXPECT_EQ(times(page, " open><summary>"), 1U) << "the same failure is expanded once";
}

TEST(Html, ReportOfTryFollowsItsVerdictAndNamesPartsOfASeries) {
  const RunResult run = run_of_try({"try-2"});
  ReportExtras extras;
  extras.patch_test = PatchTestSummary{"No difference in 1 case.\n", 0, 3};
  const std::string page = index_html(run, split_events_by_case(run, {}), extras);
  EXPECT_THAT(page, HasSubstr("<header class=\"pass\"><h1>No difference in 1 case.</h1>"));
  EXPECT_THAT(page, HasSubstr("\"remark\">with a part of the series<"));
}

TEST(Html, NamesTheKernelOnlyIfACaseRanOnSeveral) {
  const RunResult run = run_of_try({"lab"});
  EXPECT_THAT(index_html(run, split_events_by_case(run, {})), HasSubstr("\"remark\">on patched@none<"));
  EXPECT_THAT(example_page(), Not(HasSubstr("\"remark\">on ")));
}

TEST(Html, LoadsNoExternalFiles) {
  const std::string page = example_page();
  EXPECT_THAT(page, Not(HasSubstr("http://")));
  EXPECT_THAT(page, Not(HasSubstr("https://")));
  EXPECT_THAT(page, HasSubstr("default-src 'none'"));
}

TEST(Html, FailedCasesAreOpenAndFirst) {
  const std::string page = example_page();
  EXPECT_EQ(times(page, " open><summary>"), 3U);
  EXPECT_LT(page.find("id=\"Storage.AdjacentSectors_0\""),
            page.find("id=\"Heartbeat.EveryNodeSeesEveryOther\""));
  EXPECT_THAT(page, HasSubstr("href=\"cases/Storage.AdjacentSectors_0/network.pcapng\""));
  EXPECT_THAT(page, HasSubstr("The kernel report that failed the case: node1, lockdep, +10.700 s"));
  EXPECT_THAT(page, HasSubstr("too early"));
  EXPECT_THAT(page, HasSubstr("too late"));
  EXPECT_THAT(page, HasSubstr("never seen"));
}

TEST(Html, BigRunStaysSmall) {
  RunResult run = example_run();
  const CaseResult one = run.cases[0];
  run.cases.clear();
  std::vector<Event> events;
  for (int i = 0; i < 90; ++i) {
    CaseResult c = one;
    c.name += std::to_string(i);
    c.started += i * 30s;
    c.ended += i * 30s;
    for (int k = 0; k < 1100; ++k)
      events.push_back(Event{c.started + k * 10ms,
                             k % 3 + 1,
                             "trace",
                             "o2hb_node_event",
                             {{"class", "global"},
                              {"event", k % 2 == 0 ? "up" : "down"},
                              {"node", std::to_string(k / 2 % 7 + 1)},
                              {"guest_s", k * 0.01}}});
    run.cases.push_back(c);
  }
  const std::string page = index_html(run, split_events_by_case(run, events));
  EXPECT_LT(page.size(), 5'000'000U);
  EXPECT_THAT(page, HasSubstr("The 180 most important of 1100 events"));
}

TEST(Html, HeadlinesOfOtherOutcomes) {
  RunResult run;
  EXPECT_THAT(index_html(run, split_events_by_case(run, {})), HasSubstr("<h1>Nothing ran</h1>"));
  run.cases = {example_run().cases[0]};
  EXPECT_THAT(index_html(run, split_events_by_case(run, {})), HasSubstr("<h1>The only case passed</h1>"));
  run.cases.push_back(example_run().cases[4]);
  EXPECT_THAT(index_html(run, split_events_by_case(run, {})), HasSubstr("<h1>All 2 cases passed</h1>"));
  CaseResult known = example_run().cases[0];
  known.verdict = Verdict::fail;
  known.expected = "loses a race (https://example.org/1)";
  run.cases = {known};
  EXPECT_THAT(index_html(run, split_events_by_case(run, {})), HasSubstr("<h1>1 case as expected</h1>"));
}

TEST(Svg, IntervalDrawsBarBandAndBounds) {
  const std::string svg = interval_svg(make_interval("a<b", 5s, 4s, 10s));
  EXPECT_TRUE(well_formed(svg)) << svg;
  EXPECT_EQ(times(svg, "class=\"bound\""), 2U);
  EXPECT_THAT(svg, HasSubstr("class=\"good\""));
  EXPECT_THAT(interval_svg(make_interval("x", 11s, 4s, 10s)), HasSubstr("class=\"bad\""));
  for (const Interval& odd :
       {make_interval("x", std::nullopt, std::nullopt, 3s), make_interval("x", 0s, 0s, 0s),
        make_interval("x", std::nullopt, std::nullopt, std::nullopt)}) {
    EXPECT_TRUE(well_formed(interval_svg(odd)));
    EXPECT_THAT(interval_svg(odd), Not(testing::AnyOf(HasSubstr("nan"), HasSubstr("inf"))));
  }
}

TEST(Svg, TimelineShowsOnlyItsCase) {
  const CaseResult fence = example_run().cases[2];
  const std::vector<Event> shown = timeline_events(fence, example_events());
  // Events that must not appear: ready 30 s earlier, an SSH command, the silent port.
  EXPECT_EQ(shown.size(), 17U);
  const std::string svg = timeline_svg(fence, view_of(shown));
  EXPECT_TRUE(well_formed(svg)) << svg;
  for (const char* lane : {">case<", ">node1<", ">node2<", ">node3<", ">network<", ">disk<"})
    EXPECT_THAT(svg, HasSubstr(lane));
  EXPECT_THAT(svg, testing::ContainsRegex("data-t=\"8.4000\" x=\"33.60%\"[^>]*><title>fence: disk_timeout<"));
  EXPECT_EQ(timeline_svg(fence, TimelineData()), "");
}

TEST(Svg, LabelAppearsOnlyInPlotsThatAreWideEnough) {
  LaneLabels lane;
  for (const double position : {0.0, 0.5, 0.6, 0.7, 0.71, 0.72}) lane.add_mark(position);
  EXPECT_EQ(lane.place(0, "mounted"), R"(<text class="" x="9" y="4">mounted</text>)");
  EXPECT_EQ(lane.place(0.5, "node 3 is silent"),
            R"(<text class="before w600" x="-9" y="4">node 3 is silent</text>)");
  EXPECT_EQ(lane.place(0.6, "unmounted"), R"(<text class="w1000" x="9" y="4">unmounted</text>)");
  EXPECT_EQ(lane.place(0.71, "a"), "");
}

TEST(Svg, TimelineKeepsFaultsWhenCrowded) {
  CaseResult c = example_run().cases[0];
  std::vector<Event> events;
  for (int i = 0; i < 1000; ++i) events.push_back(Event{c.started + i * 1ms, 1, "trace", "connection_up"});
  events.push_back(Event{c.started + 2s, 2, "console", "panic"});
  const std::vector<Event> shown = timeline_events(c, events, 50);
  EXPECT_EQ(shown.size(), 50U);
  EXPECT_EQ(shown.back().kind, "panic");
  EXPECT_TRUE(well_formed(timeline_svg(c, view_of(shown))));
}

TEST(Svg, CaseWithoutDurationHasATimeline) {
  CaseResult c = example_run().cases[3];
  const std::string svg = timeline_svg(c, view_of({Event{c.started, 1, "console", "panic"}}));
  EXPECT_TRUE(well_formed(svg));
  EXPECT_THAT(svg, Not(HasSubstr("nan")));
}

TEST(Svg, MarksEventsByKind) {
  const auto mark = [](const char* source, const char* kind) {
    return timeline_symbol_of(Event{{}, 1, source, kind});
  };
  EXPECT_EQ(mark("fault", "pause_disk"), TimelineSymbol::fault);
  EXPECT_EQ(mark("console", "panic"), TimelineSymbol::bad);
  EXPECT_EQ(mark("trace", "fence"), TimelineSymbol::bad);
  EXPECT_EQ(mark("trace", "umount"), TimelineSymbol::info);
  EXPECT_EQ(mark("trace", "o2hb_beat"), TimelineSymbol::hidden);
  EXPECT_EQ(mark("trace", "mount"), TimelineSymbol::good);
  EXPECT_EQ(mark("trace", "node_up"), TimelineSymbol::good);
  EXPECT_EQ(mark("case", "step"), TimelineSymbol::step);
  EXPECT_EQ(mark("ssh", "command"), TimelineSymbol::hidden);
}

}  // namespace html_test
}  // namespace o2lab

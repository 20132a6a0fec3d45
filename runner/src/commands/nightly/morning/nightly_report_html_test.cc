// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning/nightly_report_html.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "base/files/paths.h"
#include "commands/nightly/morning/nightly_history_for_test.h"
#include "commands/nightly/morning/nightly_report_json.h"
#include "commands/nightly/morning/nightly_report_text.h"

namespace o2lab {
namespace morning_html_test {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

/// Returns a report with an entry in every section.
NightlyReport report_with_everything() {
  NightlyHistory history;
  history.add_verdicts("A.New", "pppF")
      .add_verdicts("A.Still", "ppFF")
      .add_verdicts("A.Flaky", "pFpF")
      .add_verdicts("A.Lost", "pppE");
  history.add_verdicts("A.Fixed", "p", "k0")
      .add_verdicts("A.Fixed", "-FF", "k1")
      .add_verdicts("A.Fixed", "---p", "k2");
  history.add_verdicts("A.Gone", "ppp-").add_result("A.Known", 3, 'F').expected_failure_reason =
      "known since long";
  for (int run = 0; run < 4; ++run)
    for (int i = 0; i < 6; ++i) history.add_result("A.Slow", run, 'p', 10 + 0.1 * i + (run == 3 ? 3 : 0));
  StoredCase& splat = history.add_result("A.Splat", 3, 'F');
  splat.reason = "KERNEL: <script>alert(1)</script> & \"x\" \x01";
  splat.failure_class = "KERNEL";
  splat.kernel_reports = {{2, "warning", {"WARNING in <o2x>", {"a", "b"}}}};
  return history.build_report();
}

std::string html_of(const NightlyReport& nightly) {
  return nightly_report_html(nightly, RunFileLinks({}, "/nowhere/morning.html"));
}

size_t longest_line(const std::string& text) {
  std::istringstream in(text);
  size_t out = 0;
  for (std::string line; std::getline(in, line);) out = std::max(out, line.size());
  return out;
}

TEST(NightlyReportHtml, HeadlineCountsNewErrorsOfACaseThatAlreadyFailed) {
  NightlyHistory history;
  history.add_verdicts("A.a", "FFF").add_verdicts("A.a", "--E");
  EXPECT_EQ(nightly_report_headline(history.build_report()), "1 case lost its verdict; 1 still failing");
}

TEST(NightlyReportHtml, EveryFormatSaysWhatWasNotChecked) {
  NightlyReport nightly = NightlyHistory().add_verdicts("A.a", "ppp").build_report();
  EXPECT_THAT(nightly_report_text(nightly) + nightly_report_mail(nightly, "") + html_of(nightly),
              Not(HasSubstr("ot checked")));
  nightly.unchecked = "3 steps";
  EXPECT_THAT(nightly_report_text(nightly), HasSubstr("not checked   3 steps\n"));
  EXPECT_THAT(nightly_report_mail(nightly, ""), testing::ContainsRegex("Not.checked:.3.steps"));
  EXPECT_THAT(html_of(nightly), HasSubstr("<b>Not checked:</b> 3 steps"));
  EXPECT_EQ(nightly_report_json(nightly).at("unchecked"), "3 steps");
}

TEST(NightlyReportHtml, MostUrgentFirst) {
  const std::string page = html_of(report_with_everything());
  size_t last = 0;
  for (const char* title :
       {"<h1>2 new failures, 1 case lost its verdict, 1 slowdown, 1 new kernel report; 1 still failing</h1>",
        "New failures", "Without a verdict", ">Slower", "Kernel reports", "Still failing", ">Fixed", ">Flaky",
        "Known failures", "Did not run", "What ran"}) {
    const size_t at = page.find(title, last);
    ASSERT_NE(at, std::string::npos) << title;
    last = at;
  }
  EXPECT_THAT(page, HasSubstr("a &lt; b<br>1 on node2, in A.Splat"));
}

TEST(NightlyReportHtml, EscapesTextsAndLoadsNothing) {
  const std::string page = html_of(report_with_everything());
  EXPECT_THAT(page,
              AllOf(Not(HasSubstr("<script")), Not(HasSubstr("<o2x>")), Not(HasSubstr("http:")),
                    Not(HasSubstr("https:")), HasSubstr("default-src 'none'"), HasSubstr("&lt;script&gt;")));
  for (const char c : page)
    ASSERT_FALSE(static_cast<unsigned char>(c) < 0x20 && c != '\n' && c != '\t') << int{c};
}

TEST(NightlyReportHtml, LinksExistingFilesByRelativePaths) {
  const fs::path dir = make_runtime_dir();
  const fs::path folder = dir / "results" / "run03" / "cases" / "A.New";
  fs::create_directories(folder);
  write_file(folder / "bundle.tar.zst", "x");
  write_file(dir / "results" / "run03" / "index.html", "x");
  StoredRun there, gone;
  there.id = "run03";
  there.dir = (dir / "results" / "run03").native();
  gone.id = "run02";
  gone.dir = (dir / "results" / "run02").native();
  const std::string page = nightly_report_html(report_with_everything(),
                                               RunFileLinks({there, gone}, dir / "page" / "morning.html"));
  EXPECT_THAT(page, AllOf(HasSubstr("<a href=\"../results/run03/index.html#A.New\">report</a>"),
                          HasSubstr("<a href=\"../results/run03/cases/A.New\">files</a>"),
                          HasSubstr("<a href=\"../results/run03/cases/A.New/bundle.tar.zst\">bundle</a>"),
                          Not(HasSubstr("href=\"../results/run02")), HasSubstr("<br>run02<")));
  fs::remove_all(dir);
}

TEST(NightlyReportHtml, ReportsThatNothingIsNew) {
  const NightlyReport nightly = NightlyHistory().add_verdicts("A.B", "pppp").build_report();
  EXPECT_THAT(html_of(nightly), HasSubstr("<header class=\"pass\"><h1>Nothing new</h1>"));
  EXPECT_EQ(nightly_report_text(nightly), "");
  EXPECT_THAT(nightly_report_mail(nightly, "/x/morning.html"), testing::StartsWith("Nothing new. 0 passed"));
}

TEST(NightlyReportText, MailIsOneWrappedParagraph) {
  const std::string mail = nightly_report_mail(report_with_everything(), "/srv/www/o2lab.html");
  EXPECT_LE(longest_line(mail), 78U);
  EXPECT_THAT(mail, Not(HasSubstr("\n\n")));
  EXPECT_EQ(mail.back(), '\n');
  std::string line = mail;
  std::replace(line.begin(), line.end(), '\n', ' ');
  EXPECT_THAT(line, AllOf(HasSubstr("A.New on lab"), HasSubstr("A.Slow on lab, whole case: slower by 3.00 s"),
                          HasSubstr("WARNING in <o2x> (1 times)"), HasSubstr("1 still failing"),
                          HasSubstr("1 flaky"), HasSubstr("Page: /srv/www/o2lab.html")));
}

TEST(NightlyReportText, WrapsAtWords) {
  EXPECT_EQ(wrap_words("aa bb  cc\ndd", 5), "aa bb\ncc dd\n");
  EXPECT_EQ(wrap_words("aaaaaaaa b", 5), "aaaaaaaa\nb\n");
  EXPECT_EQ(wrap_words("", 5), "\n");
}

TEST(NightlyReportText, HasALineForEachItem) {
  const std::string lines = nightly_report_text(report_with_everything());
  for (const char* start :
       {"new failure   A.New on lab: 1 of 1 failed", "no verdict    A.Lost", "slower        A.Slow",
        "new report    WARNING in <o2x>: 1 on node2, in A.Splat", "still failing A.Still",
        "fixed         A.Fixed", "flaky         A.Flaky", "did not run   A.Gone on lab (last run02)"})
    EXPECT_THAT("\n" + lines, HasSubstr(std::string("\n") + start));
}

TEST(NightlyReportJson, HasTheSameContent) {
  const auto json = nightly_report_json(report_with_everything());
  EXPECT_TRUE(json.at("new").get<bool>());
  std::map<std::string, std::string> standings;
  for (const auto& one : json.at("cases")) standings[one.at("case")] = one.at("standing");
  EXPECT_EQ(standings.at("A.New"), "new failure");
  EXPECT_EQ(standings.at("A.Flaky"), "flaky");
  EXPECT_EQ(standings.at("A.Known"), "known failure");
  EXPECT_EQ(json.at("times").at("slower").size(), 1U);
  EXPECT_EQ(json.at("reports")[0].at("frames")[1], "b");
  EXPECT_EQ(json.at("missing")[0].at("case"), "A.Gone");
}

}  // namespace morning_html_test
}  // namespace o2lab

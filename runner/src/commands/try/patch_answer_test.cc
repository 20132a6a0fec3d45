// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_answer.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <sstream>

#include "base/process.h"
#include "base/shell_words.h"
#include "base/valid_text.h"
#include "commands/try/mail_text.h"

namespace o2lab::patch_answer_test {

PatchAnswer sample_answer() {
  PatchAnswer out;
  out.posting.title = "ocfs2: free the rest";
  out.posting.titles = {out.posting.title};
  out.base = "stock@none";
  out.version = "6.12.122";
  out.base_description = "Debian 6.12.122, unpatched";
  out.findings.compared = {"A.a", "B.b"};
  out.findings.least_nodes = 1;
  out.findings.most_nodes = 3;
  out.repeat = "o2lab try rest.mbx";
  return out;
}

Difference sample_difference(Difference::State state, int64_t failed) {
  Difference out;
  out.state = state;
  out.failure.suite = "Space";
  out.failure.name = "Umount";
  out.failure.nodes = 1;
  out.failure.host_time = 90s;
  out.failure.messages = {
      {.text = "node1 said so",
       .kind = FindingKind::kernel_report,
       .seen =
           "OCFS2: ERROR (device sda): ocfs2_block_group_clear_bits: Group descriptor # 32 has bit count 32256 but claims 33222 are freed."}};
  out.finding = out.failure.messages.front();
  out.tally.paired = {FailureRate{5, 0}, FailureRate{5, failed}};
  out.tally.all = {FailureRate{6, 0}, FailureRate{6, failed + 1}};
  return out;
}

LineRun line(int number, const std::vector<std::string>& cases) {
  return {.where = {"fs/ocfs2/move_extents.c", number, number, "ocfs2_defrag_extent", 1},
          .measured = true,
          .cases = cases,
          .callers = {}};
}

void expect_answer(const PatchAnswer& answer, int code, const std::string& text) {
  EXPECT_EQ("\n" + answer_text(answer), text);
  EXPECT_EQ(answer_json(answer).at("exit"), code);
}

TEST(PatchAnswer, Breaks) {
  PatchAnswer answer = sample_answer();
  answer.posting.titles = {"ocfs2: tidy up", "ocfs2: free the rest"};
  answer.posting.version = 3;
  answer.posting.older_versions = {1, 2};
  answer.fit.offset = 2;
  answer.fit.made_for = "localalloc.c (5df34561c551)";
  answer.findings.differences = {sample_difference(Difference::State::sure, 5)};
  answer.findings.first_blamed = answer.findings.last_blamed = 2;
  answer.findings.not_run = 40;
  answer.way = {"node1 'dd if=/dev/zero of=/mnt/f bs=1M count=10; umount /mnt'"};
  expect_answer(answer, 1, R"(
It breaks Space.Umount:

  OCFS2: ERROR (device sda): ocfs2_block_group_clear_bits: Group
  descriptor # 32 has bit count 32256 but claims 33222 are freed.

Patch 2 of 2, "ocfs2: free the rest", causes the failure.
Repeated, it failed 5 of 5 times with the series, 0 of 5 without. To
reproduce on 1 node:

  node1 'dd if=/dev/zero of=/mnt/f bs=1M count=10; umount /mnt'

Series of 2: ocfs2: free the rest
This is v3; v1, v2 left out. It applies at an offset of 2 lines. It was
written for another version of localalloc.c (5df34561c551).
Base: Debian 6.12.122, unpatched (stock@none); 2 cases on 1 to 3 nodes;
40 more not run.
To repeat: o2lab try rest.mbx
)");
}

TEST(PatchAnswer, NoCaseRanIt) {
  PatchAnswer answer = sample_answer();
  answer.lines = {line(313, {}), line(318, {})};
  answer.lines[1].never_called = true;
  expect_answer(answer, 0, R"(
No case ran a line that the patch changes. So this shows only that it
compiles, and that 2 cases end the same without it.

  fs/ocfs2/move_extents.c:313-318  ocfs2_defrag_extent(), never called

Patch: ocfs2: free the rest
It applies exactly.
Base: Debian 6.12.122, unpatched (stock@none); 2 cases on 1 to 3 nodes.
To repeat: o2lab try rest.mbx
)");
}

TEST(PatchAnswer, NoDifference) {
  PatchAnswer answer = sample_answer();
  answer.lines = {line(1, {}), line(2, {"A.a"}), line(3, {}), line(4, {})};
  answer.lines[3].measured = false;
  answer.warnings = {"fs/ocfs2/move_extents.c:4:6: warning: unused variable 'i'"};
  expect_answer(answer, 0, R"(
No difference in 2 cases.

Cases ran 1 of 4 changed lines of code. 1 could not be probed. Not
executed:
  fs/ocfs2/move_extents.c:1  ocfs2_defrag_extent()
  fs/ocfs2/move_extents.c:3  ocfs2_defrag_extent()

New compiler warnings:
  fs/ocfs2/move_extents.c:4:6: warning: unused variable 'i'

Patch: ocfs2: free the rest
It applies exactly.
Base: Debian 6.12.122, unpatched (stock@none); 2 cases on 1 to 3 nodes.
To repeat: o2lab try rest.mbx
)");
  EXPECT_TRUE(answer_json(answer).at("lines").at(3).at("ran").is_null());
}

TEST(PatchAnswer, MentionsUnprobedCodeInTheFirstLine) {
  PatchAnswer answer = sample_answer();
  answer.lines = {line(1, {})};
  answer.lines[0].measured = false;
  expect_answer(answer, 0, R"(
No difference in 2 cases. It is unknown whether a case ran the change:
macros, types, init code and vmlinux cannot be probed.

Patch: ocfs2: free the rest
It applies exactly.
Base: Debian 6.12.122, unpatched (stock@none); 2 cases on 1 to 3 nodes.
To repeat: o2lab try rest.mbx
)");
}

TEST(PatchAnswer, TheBaseDoesNotCompileIt) {
  PatchAnswer answer = sample_answer();
  answer.findings = {};
  answer.same_kernel = true;
  EXPECT_TRUE(answer_text(answer).starts_with("No case ran it: the base does not compile this change"));
  EXPECT_EQ(answer_json(answer).at("verdict"), "same_kernel");
  EXPECT_EQ(answer_json(answer).at("exit"), 0);
}

TEST(PatchAnswer, CountsWhatWasLeftOut) {
  PatchAnswer answer = sample_answer();
  answer.lines = {line(1, {"A.a"})};
  answer.cases_left_out = {{"needs the kernel debug", 2}, {"needs the stack image", 5}};
  answer.fit.left_out = {"MAINTAINERS"};
  answer.further_cases = 31;
  expect_answer(answer, 0, R"(
No difference in 2 cases.

Cases ran 1 of 1 changed line of code.

Patch: ocfs2: free the rest
It applies exactly.
Base: Debian 6.12.122, unpatched (stock@none); 2 cases on 1 to 3 nodes.
Left out: 7 cases that the base cannot run, 1 file outside the build.
--selection all adds 31 more cases for this stack.
To repeat: o2lab try rest.mbx
)");
  const nlohmann::json json = answer_json(answer);
  EXPECT_EQ(json.at("left_out").at("cases"), 7);
  EXPECT_EQ(json.at("left_out").at("files"), 1);
  EXPECT_EQ(json.at("cases").at("further_in_selection_all"), 31);
}

TEST(PatchAnswer, Inconclusive) {
  PatchAnswer answer = sample_answer();
  answer.findings.differences = {sample_difference(Difference::State::unsure, 0)};
  answer.findings.differences[0].pairs_needed = 40;
  const std::string text = answer_text(answer);
  EXPECT_TRUE(
      text.starts_with("Inconclusive: Space.Umount failed 1 of 6 times with the patch, 0 of 6\nwithout:\n"))
      << text;
  EXPECT_NE(text.find("about 2.0 hours on this host: --pairs 40."), std::string::npos) << text;
  EXPECT_EQ(exit_code(verdict_on(answer)), 4);
}

TEST(PatchAnswer, ASeriesWithMissingPartsIsInconclusive) {
  PatchAnswer answer = sample_answer();
  answer.posting.missing = "2 of 2";
  EXPECT_TRUE(answer_text(answer).starts_with(
      "Inconclusive: the series lacks part 2 of 2. For the other parts:\n\nNo difference"));
  EXPECT_EQ(answer_json(answer).at("exit"), 4);
  answer.findings.differences = {sample_difference(Difference::State::sure, 5)};
  EXPECT_EQ(answer_json(answer).at("exit"), 4);
  answer.compile_error = "a.c:1: error";
  EXPECT_EQ(answer_json(answer).at("exit"), 2);
  EXPECT_EQ(answer_json(answer).at("schema"), 1);
}

TEST(PatchAnswer, DoesNotApply) {
  PatchAnswer answer = sample_answer();
  answer.version.clear();
  answer.base_description.clear();
  answer.findings = {};
  answer.posting.titles = {"Revert \"ocfs2: a\"", "ocfs2: a"};
  answer.fit.outcome = "fails";
  answer.fit.patch = 1;
  answer.fit.reason = "it is in this source already";
  expect_answer(answer, 2, R"(
It does not apply, and no part is tried without the others. Patch 1 of
2, "Revert "ocfs2: a"", fails:

  it is in this source already

Use --base to name the kernel that it was written for.

Series of 2: ocfs2: free the rest
Base: stock@none.
To repeat: o2lab try rest.mbx
)");
}

TEST(PatchAnswer, ReportsWhatWasLeftOutOfTheInput) {
  PatchAnswer answer = sample_answer();
  answer.posting.remarks = {"Left out: the backport for 6.12.y."};
  answer.posting.left_out = {{"[PATCH 6.12.y] ocfs2: free the rest", "id@example.org", "backport"}};
  EXPECT_NE(answer_text(answer).find("\nLeft out: the backport for 6.12.y.\n"), std::string::npos);
  EXPECT_EQ(answer_json(answer).at("posting").at("left_out").at(0).at("reason"), "backport");
}

TEST(PatchAnswer, StaysWithinLineAndColumnLimits) {
  std::string wide = "\x1b[31m\xff\r";
  for (int i = 0; i < 300; ++i) wide += i % 50 == 0 ? " " : "ä";
  for (const auto state : {Difference::State::sure, Difference::State::unsure, Difference::State::chance}) {
    PatchAnswer answer = sample_answer();
    answer.posting.title = answer.posting.missing = answer.fit.made_for = answer.base = wide;
    answer.posting.titles = answer.posting.remarks = answer.warnings = std::vector<std::string>(30, wide);
    answer.way = answer.fit.left_out = {wide, wide, wide};
    answer.cases_left_out = {{wide, 1000}};
    answer.further_cases = 1000;
    answer.interrupted = true;
    for (int i = 0; i < 30; ++i)
      answer.findings.one_sided.push_back(
          {wide, kWithPatch, {FindingId{FindingKind::check, "", std::to_string(i)}, {wide}}});
    answer.findings.differences.assign(30, sample_difference(state, 5));
    answer.findings.differences[0].failure.name = answer.findings.differences[0].finding.seen = wide;
    answer.findings.first_blamed = answer.findings.last_blamed = 30;
    for (int i = 0; i < 100; ++i)
      answer.lines.push_back(line(i, std::vector<std::string>(i % 2 == 0 ? 0 : 1, "A.a")));
    const std::string text = answer_text(answer);
    EXPECT_EQ(text, xml_chars(text));
    EXPECT_TRUE(text.ends_with(answer.repeat + "\n")) << text;
    std::istringstream in(text);
    size_t lines = 0;
    for (std::string one; std::getline(in, one); ++lines)
      EXPECT_LE(std::ranges::count_if(one, [](char c) { return (c & 0xc0) != 0x80; }), 72) << one;
    EXPECT_LE(lines, 25U);
  }
}

TEST(MailText, WrappedCommandRunsTheSame) {
  MailText text(20);
  const std::string word(30, 'x');
  text.command("echo one two three four " + word + " end", "  ", 9);
  EXPECT_EQ(
      run_program({"sh", "-c", fmt::format("{}", fmt::join(text.lines(), "\n"))}, Deadline::of_host(30s)).out,
      "one two three four " + word + " end\n");
}

TEST(MailText, QuotedArgumentIsWrappedOutsideItsQuotes) {
  const std::vector<std::string> words{"[PATCH v2] ocfs2: it's a  \\fix.eml", "two words", "$HOME"};
  for (size_t columns = 12; columns < 72; ++columns) {
    MailText text(columns);
    text.command("printf %s/ " + shell_line(words), "  ", 99);
    const std::string command = fmt::format("{}", fmt::join(text.lines(), "\n"));
    EXPECT_EQ(run_program({"sh", "-c", command}, Deadline::of_host(30s)).out,
              fmt::format("{}/", fmt::join(words, "/")))
        << command;
  }
}

}  // namespace o2lab::patch_answer_test

// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_answer.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <sstream>

#include "base/process/process.h"
#include "base/shell_words.h"
#include "base/text/valid_text.h"
#include "commands/try/mail_text.h"

namespace o2lab::patch_answer_test {

PatchTestResult sample_answer() {
  PatchTestResult out;
  out.posted_patches.title = "ocfs2: free the rest";
  out.posted_patches.titles = {out.posted_patches.title};
  out.base_kernel_name = "stock@none";
  out.linux_version = "6.12.122";
  out.base_description = "Debian 6.12.122, unpatched";
  out.findings.compared_cases = {"A.a", "B.b"};
  out.findings.min_nodes = 1;
  out.findings.max_nodes = 3;
  out.repeat_command = "o2lab try rest.mbx";
  return out;
}

PatchDifference sample_difference(PatchDifference::State state, int64_t failed) {
  PatchDifference out;
  out.state = state;
  out.example_failed_run.suite = "Space";
  out.example_failed_run.name = "Umount";
  out.example_failed_run.nodes = 1;
  out.example_failed_run.host_time = 90s;
  out.example_failed_run.messages = {
      {.text = "node1 said so",
       .kind = FindingKind::kernel_report,
       .seen =
           "OCFS2: ERROR (device sda): ocfs2_block_group_clear_bits: Group descriptor # 32 has bit count 32256 but claims 33222 are freed."}};
  out.finding = out.example_failed_run.messages.front();
  out.finding_counts.rates_in_paired_trials = {FailureRate{5, 0}, FailureRate{5, failed}};
  out.finding_counts.rates_in_all_trials = {FailureRate{6, 0}, FailureRate{6, failed + 1}};
  return out;
}

LineCoverage line(int number, const std::vector<std::string>& cases) {
  return {.changed_line = {"fs/ocfs2/move_extents.c", number, number, "ocfs2_defrag_extent", 1},
          .fully_probed = true,
          .executing_cases = cases,
          .cases_entering_function = {}};
}

void expect_answer(const PatchTestResult& answer, int code, const std::string& text) {
  EXPECT_EQ("\n" + format_patch_summary(answer), text);
  EXPECT_EQ(patch_result_json(answer).at("exit"), code);
}

TEST(PatchTestResult, Breaks) {
  PatchTestResult answer = sample_answer();
  answer.posted_patches.titles = {"ocfs2: tidy up", "ocfs2: free the rest"};
  answer.posted_patches.version = 3;
  answer.posted_patches.older_versions = {1, 2};
  answer.apply_result.offset = 2;
  answer.apply_result.made_for = "localalloc.c (5df34561c551)";
  answer.findings.differences = {sample_difference(PatchDifference::State::confirmed, 5)};
  answer.findings.first_suspect_patch = answer.findings.last_suspect_patch = 2;
  answer.findings.cases_not_run = 40;
  answer.reproducer = {"node1 'dd if=/dev/zero of=/mnt/f bs=1M count=10; umount /mnt'"};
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
Baseline: Debian 6.12.122, unpatched (patched@none); 2 cases on 1 to 3
nodes; 40 more not run.
To repeat: o2lab try rest.mbx
)");
}

TEST(PatchTestResult, NoCaseRanIt) {
  PatchTestResult answer = sample_answer();
  answer.changed_line_coverage = {line(313, {}), line(318, {})};
  answer.changed_line_coverage[1].function_never_called = true;
  expect_answer(answer, 0, R"(
No case ran a line that the patch changes. So this shows only that it
compiles, and that 2 cases end the same without it.

  fs/ocfs2/move_extents.c:313-318  ocfs2_defrag_extent(), never called

Patch: ocfs2: free the rest
It applies exactly.
Baseline: Debian 6.12.122, unpatched (patched@none); 2 cases on 1 to 3
nodes.
To repeat: o2lab try rest.mbx
)");
}

TEST(PatchTestResult, NoDifference) {
  PatchTestResult answer = sample_answer();
  answer.changed_line_coverage = {line(1, {}), line(2, {"A.a"}), line(3, {}), line(4, {})};
  answer.changed_line_coverage[3].fully_probed = false;
  answer.compiler_warnings = {"fs/ocfs2/move_extents.c:4:6: warning: unused variable 'i'"};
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
Baseline: Debian 6.12.122, unpatched (patched@none); 2 cases on 1 to 3
nodes.
To repeat: o2lab try rest.mbx
)");
  EXPECT_TRUE(patch_result_json(answer).at("lines").at(3).at("ran").is_null());
}

TEST(PatchTestResult, MentionsUnprobedCodeInTheFirstLine) {
  PatchTestResult answer = sample_answer();
  answer.changed_line_coverage = {line(1, {})};
  answer.changed_line_coverage[0].fully_probed = false;
  expect_answer(answer, 0, R"(
No difference in 2 cases. It is unknown whether a case ran the change:
macros, types, init code and vmlinux cannot be probed.

Patch: ocfs2: free the rest
It applies exactly.
Baseline: Debian 6.12.122, unpatched (patched@none); 2 cases on 1 to 3
nodes.
To repeat: o2lab try rest.mbx
)");
}

TEST(PatchTestResult, TheBaseDoesNotCompileIt) {
  PatchTestResult answer = sample_answer();
  answer.findings = {};
  answer.kernel_identical_to_base = true;
  EXPECT_TRUE(
      format_patch_summary(answer).starts_with("No case ran it: the baseline does not compile this change"));
  EXPECT_EQ(patch_result_json(answer).at("verdict"), "same_kernel");
  EXPECT_EQ(patch_result_json(answer).at("exit"), 0);
}

TEST(PatchTestResult, CountsWhatWasLeftOut) {
  PatchTestResult answer = sample_answer();
  answer.changed_line_coverage = {line(1, {"A.a"})};
  answer.skipped_cases_by_reason = {{"needs the kernel debug", 2}, {"needs the stack image", 5}};
  answer.apply_result.left_out = {"MAINTAINERS"};
  answer.unselected_case_count = 31;
  expect_answer(answer, 0, R"(
No difference in 2 cases.

Cases ran 1 of 1 changed line of code.

Patch: ocfs2: free the rest
It applies exactly.
Baseline: Debian 6.12.122, unpatched (patched@none); 2 cases on 1 to 3
nodes.
Left out: 7 cases that the baseline cannot run, 1 file outside the
build.
--selection all adds 31 more cases for this stack.
To repeat: o2lab try rest.mbx
)");
  const nlohmann::json json = patch_result_json(answer);
  EXPECT_EQ(json.at("left_out").at("cases"), 7);
  EXPECT_EQ(json.at("left_out").at("files"), 1);
  EXPECT_EQ(json.at("cases").at("further_in_selection_all"), 31);
}

TEST(PatchTestResult, Inconclusive) {
  PatchTestResult answer = sample_answer();
  answer.findings.differences = {sample_difference(PatchDifference::State::inconclusive, 0)};
  answer.findings.differences[0].run_pairs_needed = 40;
  const std::string text = format_patch_summary(answer);
  EXPECT_TRUE(
      text.starts_with("Inconclusive: Space.Umount failed 1 of 6 times with the patch, 0 of 6\nwithout:\n"))
      << text;
  EXPECT_NE(text.find("about 2.0 hours on this host: --pairs 40."), std::string::npos) << text;
  EXPECT_EQ(exit_code(overall_patch_verdict(answer)), 4);
}

TEST(PatchTestResult, ASeriesWithMissingPartsIsInconclusive) {
  PatchTestResult answer = sample_answer();
  answer.posted_patches.missing = "2 of 2";
  EXPECT_TRUE(format_patch_summary(answer).starts_with(
      "Inconclusive: the series lacks part 2 of 2. For the other parts:\n\nNo difference"));
  EXPECT_EQ(patch_result_json(answer).at("exit"), 4);
  answer.findings.differences = {sample_difference(PatchDifference::State::confirmed, 5)};
  EXPECT_EQ(patch_result_json(answer).at("exit"), 4);
  answer.compile_error = "a.c:1: error";
  EXPECT_EQ(patch_result_json(answer).at("exit"), 2);
  EXPECT_EQ(patch_result_json(answer).at("schema"), 1);
}

TEST(PatchTestResult, DoesNotApply) {
  PatchTestResult answer = sample_answer();
  answer.linux_version.clear();
  answer.base_description.clear();
  answer.findings = {};
  answer.posted_patches.titles = {"Revert \"ocfs2: a\"", "ocfs2: a"};
  answer.apply_result.outcome = "fails";
  answer.apply_result.patch = 1;
  answer.apply_result.reason = "it is in this source already";
  expect_answer(answer, 2, R"(
It does not apply, and no part is tried without the others. Patch 1 of
2, "Revert "ocfs2: a"", fails:

  it is in this source already

Use --kernel to name the kernel that it was written for.

Series of 2: ocfs2: free the rest
Baseline: patched@none.
To repeat: o2lab try rest.mbx
)");
}

TEST(PatchTestResult, ReportsWhatWasLeftOutOfTheInput) {
  PatchTestResult answer = sample_answer();
  answer.posted_patches.remarks = {"Left out: the backport for 6.12.y."};
  answer.posted_patches.left_out = {{"[PATCH 6.12.y] ocfs2: free the rest", "id@example.org", "backport"}};
  EXPECT_NE(format_patch_summary(answer).find("\nLeft out: the backport for 6.12.y.\n"), std::string::npos);
  EXPECT_EQ(patch_result_json(answer).at("posting").at("left_out").at(0).at("reason"), "backport");
}

std::string words(size_t count) {
  return fmt::format("{}", fmt::join(std::vector<std::string>(count, "word"), " "));
}

TEST(PatchTestResult, DropsWholeParagraphsAtTheLineLimit) {
  PatchTestResult answer = sample_answer();
  answer.findings.differences = {sample_difference(PatchDifference::State::inconclusive, 1)};
  answer.changed_line_coverage = {line(1, {"A.a"})};
  answer.compiler_warnings = {"unused variable"};
  answer.unchecked = answer.repeat_command = words(35);
  answer.lockdep_omission = words(60);
  const std::string text = format_patch_summary(answer);
  EXPECT_TRUE(text.contains("\nCases ran 1 of 1 changed line of code.\nSee --json for the rest.\n\n"))
      << text;
}

TEST(PatchTestResult, KeepsTheCulpritIfTheReproducerDoesNotFit) {
  PatchTestResult answer = sample_answer();
  answer.posted_patches.titles = {"ocfs2: tidy up", "ocfs2: free the rest"};
  answer.findings.differences = {sample_difference(PatchDifference::State::confirmed, 5)};
  answer.findings.differences.front().base_failure = "node2 hangs";
  answer.findings.first_suspect_patch = answer.findings.last_suspect_patch = 2;
  answer.reproducer = {"node1 'umount /mnt'"};
  answer.unchecked = answer.repeat_command = words(35);
  answer.posted_patches.remarks = {words(1)};
  answer.apply_result.left_out = {"fs/ext4/inode.c"};
  answer.unselected_case_count = 1;
  answer.interrupted = true;
  const std::string text = format_patch_summary(answer);
  EXPECT_TRUE(text.contains("causes the failure.\n")) << text;
  EXPECT_TRUE(text.contains("on 1 node:\nSee --json for the rest.\n")) << text;
  const nlohmann::json json = patch_result_json(answer);
  EXPECT_EQ(json.at("reproducer").at(0), answer.reproducer.front());
  EXPECT_EQ(json.at("differences").at(0).at("baseline_finding"), "node2 hangs");
}

TEST(PatchTestResult, SaysThatNoCaseHasRunWithProbes) {
  PatchTestResult answer = sample_answer();
  answer.are_probes_unused = true;
  EXPECT_TRUE(format_patch_summary(answer).contains("ran the change:\nno case has run with probes.\n"))
      << format_patch_summary(answer);
}

TEST(PatchTestResult, StaysWithinLineAndColumnLimits) {
  std::string wide = "\x1b[31m\xff\r";
  for (int i = 0; i < 300; ++i) wide += i % 50 == 0 ? " " : "ä";
  for (const auto state : {PatchDifference::State::confirmed, PatchDifference::State::inconclusive,
                           PatchDifference::State::chance}) {
    PatchTestResult answer = sample_answer();
    answer.posted_patches.title = answer.posted_patches.missing = answer.apply_result.made_for =
        answer.base_kernel_name = wide;
    answer.posted_patches.titles = answer.posted_patches.remarks = answer.compiler_warnings =
        std::vector<std::string>(30, wide);
    answer.reproducer = answer.apply_result.left_out = {wide, wide, wide};
    answer.skipped_cases_by_reason = {{wide, 1000}};
    answer.unselected_case_count = 1000;
    answer.interrupted = true;
    for (int i = 0; i < 30; ++i)
      answer.findings.single_kernel_findings.push_back(
          {wide, kWithPatch, {FindingId{FindingKind::check, "", std::to_string(i)}, {wide}}});
    answer.findings.differences.assign(30, sample_difference(state, 5));
    answer.findings.differences[0].example_failed_run.name = answer.findings.differences[0].finding.seen =
        wide;
    answer.findings.first_suspect_patch = answer.findings.last_suspect_patch = 30;
    for (int i = 0; i < 100; ++i)
      answer.changed_line_coverage.push_back(line(i, std::vector<std::string>(i % 2 == 0 ? 0 : 1, "A.a")));
    const std::string text = format_patch_summary(answer);
    EXPECT_EQ(text, to_valid_xml_text(text));
    EXPECT_TRUE(text.ends_with(answer.repeat_command + "\n")) << text;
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
  text.add_shell_command("echo one two three four " + word + " end", "  ", 9);
  EXPECT_EQ(
      run_program({"sh", "-c", fmt::format("{}", fmt::join(text.lines(), "\n"))}, Deadline::in_host_time(30s))
          .out,
      "one two three four " + word + " end\n");
}

TEST(MailText, QuotedArgumentIsWrappedOutsideItsQuotes) {
  const std::vector<std::string> words{"[PATCH v2] ocfs2: it's a  \\fix.eml", "two words", "$HOME"};
  for (size_t columns = 12; columns < 72; ++columns) {
    MailText text(columns);
    text.add_shell_command("printf %s/ " + shell_line(words), "  ", 99);
    const std::string command = fmt::format("{}", fmt::join(text.lines(), "\n"));
    EXPECT_EQ(run_program({"sh", "-c", command}, Deadline::in_host_time(30s)).out,
              fmt::format("{}/", fmt::join(words, "/")))
        << command;
  }
}

}  // namespace o2lab::patch_answer_test

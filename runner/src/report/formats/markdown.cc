// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/markdown.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/text/count_text.h"
#include "judge/failure/headline.h"
#include "report/conclusion.h"
#include "report/formats/failure_details.h"
#include "report/merge/legs.h"
#include "report/outcome.h"
#include "report/text/incident_groups.h"
#include "report/text/known_bug_text.h"
#include "report/text/run_caveats.h"
#include "report/text/setup_text.h"
#include "report/text/summary_line.h"
#include "report/text/text.h"
#include "report/text/unchecked_text.h"

namespace o2lab {
namespace {

constexpr size_t kMaxMarkdownItems = 50;

std::string markdown_list(const char* title, const std::vector<std::string>& items) {
  if (items.empty()) return "";
  std::string out = fmt::format("\n### {}\n\n", title);
  for (size_t i = 0; i < std::min(items.size(), kMaxMarkdownItems); ++i) out += "- " + items[i] + "\n";
  if (items.size() > kMaxMarkdownItems)
    out += fmt::format("- and {} more\n", items.size() - kMaxMarkdownItems);
  return out;
}

std::vector<std::string> markdown_setup_items(const RunResult& run) {
  std::vector<std::string> out;
  const RunSetupDescription setup = describe_run_setup(run);
  for (const auto& line : setup.kernels) out.push_back("Kernel: " + markdown_code(line.with_cases()));
  if (!run.kernel.commit.empty()) out.push_back("Commit: " + markdown_code(run.kernel.commit));
  for (const auto& line : setup.clusters) out.push_back("Cluster: " + markdown_code(line.with_cases()));
  out.push_back("Accelerator: " + markdown_code(run.accel));
  out.push_back("Duration: " + run_duration_text(run));
  return out;
}

std::string markdown_incidents(const RunResult& run) {
  std::string out;
  // An indented block keeps the columns, and has no markup.
  for (const std::string& line : incident_summary_lines(run)) out += "    " + line + "\n";
  return out.empty() ? "" : "\n### Failover times\n\n" + out;
}

/// Gives the exit code if the counts in the heading do not imply it.
std::string markdown_conclusion(const RunResult& run) {
  const int code = exit_code_of(run);
  const std::optional<RunConclusion> conclusion = conclusion_of(run);
  if (!run.unfinished.empty() || (!conclusion && (code != 0 || count_results(run.cases).failed == 0)))
    return "";
  return fmt::format("\n**Exit code {}.** {}\n", code,
                     conclusion ? markdown_code(conclusion->headline, kMaxHeadlineBytes)
                                : "The failures are within `--rate`.");
}

}  // namespace

std::string markdown_code(const std::string& text, size_t max_bytes) {
  std::string line = to_truncated_line(strip_terminal_escapes(text), max_bytes);
  std::ranges::replace(line, '`', '\'');
  return line.empty() ? "" : "`" + line + "`";
}

std::string markdown_summary(const RunResult& run) {
  std::vector<std::string> problems, failed, expected, known, skipped, warnings, retried;
  for (const std::string& line : retry_lines(run.cases))
    retried.push_back(markdown_code(line, kMaxHeadlineBytes));
  for (const std::string& line : warning_lines(run)) warnings.push_back(markdown_code(line));
  for (const std::string& line : {known_bugs_summary(run.cases), gone_bugs_summary(run.cases)})
    if (!line.empty()) known.push_back(markdown_code(line));
  for (const std::string& problem : run_level_failures(run)) problems.push_back(markdown_code(problem));
  FailureDetails details;
  std::map<std::string, int> skips_by_reason;
  for (const CaseResult& one : run.cases) {
    const std::string name = markdown_code(display_name(one));
    if (one.failed())
      failed.push_back(name + ": " + markdown_code(one.reason(), kMaxHeadlineBytes) +
                       details.markdown_of(one));
    if (one.failed_as_expected()) expected.push_back(name + ": " + markdown_code(one.expected));
    if (one.verdict == Verdict::skip) ++skips_by_reason[markdown_code(one.reason())];
  }
  for (const auto& [reason, count] : skips_by_reason)
    skipped.push_back(fmt::format("{}: {}", format_count_with_noun(count, "case"), reason));
  const std::string omitted = omitted_cases_text(run), unchecked = unchecked_text(run.cases);
  return fmt::format("## o2lab: {}{}\n", summary_line(count_results(run.cases)),
                     run.unfinished.empty() ? "" : "; the run did not finish") +
         markdown_conclusion(run) + (omitted.empty() ? "" : "\n" + omitted + "\n") +
         (unchecked.empty() ? "" : "\nNot checked: " + unchecked + ".\n") +
         markdown_list("Problems", problems) + markdown_list("Failed", failed) +
         markdown_list("Retried", retried) + markdown_incidents(run) + markdown_list("Warnings", warnings) +
         markdown_list("Known failures", expected) + markdown_list("Known bugs", known) +
         markdown_list("Skipped", skipped) + markdown_list("Set-up", markdown_setup_items(run));
}

}  // namespace o2lab

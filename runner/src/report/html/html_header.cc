// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/html_header.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "judge/failure/finding_id.h"
#include "judge/setup_failure.h"
#include "report/conclusion.h"
#include "report/outcome.h"
#include "report/text/repetitions.h"
#include "report/text/run_caveats.h"
#include "report/text/setup_text.h"
#include "report/text/summary_line.h"
#include "report/text/text.h"
#include "report/text/unchecked_text.h"

namespace o2lab {
namespace {

/// A longer list would push the timeline of the first failure off the first screen.
constexpr size_t kMaxFailuresListedOpenly = 4;

std::string verdict_counts_headline(const RunResult& run) {
  const VerdictCounts n = count_tests(run);
  const size_t ran = size_t(n.passed) + size_t(n.failed) + size_t(n.expected_failures);
  if (n.failed == 0 && !run.unfinished.empty()) return "The run did not finish";
  if (n.failed == 0 && !run.unmet.empty()) return "The run does not meet its conditions";
  if (ran == 0) return "Nothing ran";
  if (n.failed == 0 && n.expected_failures > 0)
    return fmt::format("{} as expected", format_count_with_noun(ran, "case"));
  if (n.failed > 0) return fmt::format("{} of {} failed", n.failed, format_count_with_noun(ran, "case"));
  return ran == 1 ? "The only case passed"
                  : fmt::format("All {} passed", format_count_with_noun(ran, "case"));
}

/// Returns the start time in the form "2026-11-22 15:50:03 UTC".
std::string start_time_text(const RunResult& run) {
  const std::string wall = run.wall(run.started);
  return wall.substr(0, 10) + " " + wall.substr(11, 8) + " UTC";
}

const char* header_css_class(const RunResult& run, const ReportExtras& extras) {
  if (!run_level_failures(run).empty()) return "fail";
  // Earlier releases stored the exit code of `o2lab try` only in try.json.
  const Verdict verdict =
      verdict_of_exit_code(extras.patch_test ? extras.patch_test->exit_code : exit_code_of(run));
  return verdict == Verdict::skip ? "none" : name_of(verdict);
}

/// Returns the summary of `o2lab try` without its first paragraph, which is the headline, and the number of
/// runs and failures on each kernel.
std::string patch_test_html(const RunResult& run, const CaseLabels& labels, const PatchTestSummary& test) {
  const size_t gap = test.text.find("\n\n");
  std::string out;
  if (gap != std::string::npos)
    out = "<pre>" + escape_html(trimmed(test.text.substr(gap), "\n")) + "</pre>\n";
  std::map<std::string, std::pair<int, int>> failed_and_ran;
  for (const CaseResult& c : run.cases) {
    if (!c.has_verdict()) continue;
    auto& [failed, ran] = failed_and_ran[labels.kernel(c)];
    failed += c.counts_as_failure() ? 1 : 0;
    ++ran;
  }
  std::vector<std::string> parts;
  for (const auto& [kernel, counts] : failed_and_ran)
    parts.push_back(fmt::format("{} of {} failed {}", counts.first, counts.second, kernel));
  if (!parts.empty())
    out +=
        fmt::format("<p>All runs, including the first run of each case, which is not a repetition: {}.</p>\n",
                    fmt::join(parts, ", "));
  return out;
}

std::string setup_lines_html(const RunResult& run, bool with_kernels) {
  const RunSetupDescription setup = describe_run_setup(run);
  std::string out;
  if (with_kernels)
    for (const RunSetupDescription::Line& line : setup.kernels)
      out += "<br>Kernel " + escape_html(line.with_cases());
  for (const RunSetupDescription::Line& line : setup.clusters) out += "<br>" + escape_html(line.with_cases());
  return out;
}

/// A single failure needs no list, because its section follows the header.
std::string failure_list_html(const RunResult& run, const CaseLabels& labels,
                              const PaginatedCaseSections& sections) {
  const std::vector<DistinctFailure> failures = distinct_failures(run, labels);
  if (failures.size() < 2) return "";
  std::string out = "<ul>";
  for (size_t i = 0; i < failures.size(); ++i) {
    const auto& [first, count] = failures[i];
    if (i == kMaxFailuresListedOpenly)
      out += fmt::format("</ul><details><summary>{} more</summary><ul>", failures.size() - i);
    out += fmt::format("<li><a href=\"{}\">{}</a>{} <span class=\"reason\">{}</span></li>\n",
                       sections.link_to(*first), escape_html(labels.name(*first)),
                       count > 1 ? fmt::format(" ({} times)", count) : "",
                       escape_html(to_truncated_line(strip_terminal_escapes(main_failure_of(*first)), 400)));
  }
  return out + (failures.size() > kMaxFailuresListedOpenly ? "</ul></details>" : "</ul>");
}

/// Lines beyond the first two are folded, because failures matter more.
std::string caveat_lines_html(const char* label, const std::vector<std::string>& lines) {
  constexpr size_t kMaxOpenLines = 2;
  std::string out;
  for (size_t i = 0; i < lines.size(); ++i) {
    if (i == kMaxOpenLines)
      out += fmt::format("<details class=\"small\"><summary>{} more</summary>", lines.size() - i);
    out += fmt::format("<p class=\"small\"><b>{}:</b> {}</p>\n", label,
                       escape_html(strip_terminal_escapes(lines[i])));
  }
  return lines.size() > kMaxOpenLines ? out + "</details>\n" : out;
}

}  // namespace

std::string run_headline(const RunResult& run, const ReportExtras& extras) {
  if (const auto& test = extras.patch_test)
    return trimmed(to_truncated_line(test->text.substr(0, test->text.find("\n\n")), 1000), " :");
  if (const auto conclusion = conclusion_of(run); conclusion && !conclusion->headline.empty())
    return conclusion->headline;
  const std::vector<std::string> comparison = kernel_comparison_summary_lines(run);
  return comparison.empty() ? verdict_counts_headline(run) : comparison.front();
}

std::string run_header_html(const RunResult& run, const CaseLabels& labels, const ReportExtras& extras,
                            const PaginatedCaseSections& sections) {
  const VerdictCounts n = count_tests(run);
  std::string out = fmt::format("<header class=\"{}\"><h1>{}</h1>", header_css_class(run, extras),
                                escape_html(run_headline(run, extras)));
  if (extras.patch_test) out += patch_test_html(run, labels, *extras.patch_test);
  for (const std::string& problem : run_level_failures(run))
    out += "<p><b>Problem:</b> " + escape_html(problem) + "</p>\n";
  const std::vector<std::string> comparison = kernel_comparison_summary_lines(run);
  for (size_t i = 1; i < comparison.size(); ++i) out += "<p>" + escape_html(comparison[i]) + "</p>\n";
  out += fmt::format("<p class=\"soft small\">{} in {}, started {}{}</p>\n", summary_line(n),
                     run_duration_text(run), start_time_text(run), setup_lines_html(run, !extras.patch_test));
  if (const auto errors = n.errors - std::ranges::count_if(run.cases, is_setup_failure); errors > 0)
    out += fmt::format("<p>{} of the failures {} (INFRA), which says nothing about the kernel.</p>\n", errors,
                       errors == 1 ? "is an infrastructure error" : "are infrastructure errors");
  out += failure_list_html(run, labels, sections) + caveat_lines_html("Warning", warning_lines(run)) +
         caveat_lines_html("Retried", retry_lines(run.cases)) +
         caveat_lines_html("Skipped", skip_lines(run.cases));
  if (const std::string unchecked = unchecked_text(run.cases); !unchecked.empty())
    out += "<p><b>Not checked:</b> " + escape_html(unchecked) + "</p>\n";
  if (const std::string omitted = omitted_cases_text(run); !omitted.empty())
    out += "<p class=\"soft small\">" + escape_html(omitted) + "</p>\n";
  if (n.failed > 0)
    out += R"(<nav><a href="#all-cases">All cases</a> <a href="#what-ran">What ran</a></nav>)";
  return out + "</header>\n";
}

}  // namespace o2lab

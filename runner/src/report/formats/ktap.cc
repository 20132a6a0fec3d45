// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/ktap.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "judge/failure/headline.h"
#include "report/merge/legs.h"
#include "report/outcome.h"
#include "report/text/setup_text.h"
#include "report/text/text.h"
#include "report/text/unchecked_text.h"

namespace o2lab {
namespace {

/// Converts a name to the description field of a KTAP result line. Replaces '#', which would start a KTAP
/// directive.
std::string ktap_description(const std::string& name) {
  std::string out = to_truncated_line(name);
  std::replace(out.begin(), out.end(), '#', '_');
  return out;
}

void add_diagnostics(std::string& out, const char* indent, const std::string& text) {
  for (const std::string& line : split_lines(to_valid_xml_text(strip_terminal_escapes(text))))
    if (!line.empty()) out += fmt::format("{}# {}\n", indent, line);
}

std::string ktap_directive(const CaseResult& c) {
  const std::string reason = to_truncated_line(c.reason());
  if (c.verdict == Verdict::skip) return reason.empty() ? " # SKIP" : " # SKIP " + reason;
  if (c.failed_as_expected()) return " # TODO " + to_truncated_line(c.expected);
  if (c.verdict == Verdict::error) return " # ERROR " + reason;
  if (c.verdict == Verdict::fail && c.failure == FailureClass::timeout) return " # TIMEOUT " + reason;
  return "";
}

void add_case(std::string& out, size_t number, const CaseResult& c) {
  const char* indent = "  ";
  for (const std::string& reason : c.retry_reasons)
    add_diagnostics(out, indent, c.name + ": retried: " + reason);
  for (const Finding& warning : c.warnings)
    add_diagnostics(out, indent, c.name + ": warning: " + warning.text);
  if (c.failed() || c.failed_as_expected()) {
    if (c.failure != FailureClass::none)
      add_diagnostics(out, indent, fmt::format("{}: {}", c.name, c.label()));
    for (const Finding& m : c.messages) {
      // Prefix the message with its file and line, unless it already starts with them, as the messages of
      // shell script cases do.
      const std::string place = m.place(), name = place.substr(place.rfind('/') + 1);
      add_diagnostics(out, indent,
                      place.empty() || m.text.starts_with(name + ":") ? m.text : place + ": " + m.text);
    }
    if (const CaseKernelReport* report = failing_report_of(c))
      add_diagnostics(out, indent, fmt::format("node{}: {}", report->node, report->title));
  }
  out += fmt::format("{}{} {} {}{}\n", indent, c.failed() || c.failed_as_expected() ? "not ok" : "ok", number,
                     ktap_description(c.name), ktap_directive(c));
}

}  // namespace

std::string results_as_ktap(const RunResult& run) {
  std::vector<Suite> suites;
  for (const MergedRunLeg& leg : split_into_legs(run))
    for (Suite& one : group_cases_by_suite(leg)) suites.push_back(std::move(one));
  if (std::optional<Suite> problems = run_level_failures_as_suite(run))
    suites.push_back(std::move(*problems));
  std::string out = fmt::format("KTAP version 1\n1..{}\n", suites.size());
  add_diagnostics(out, "", run_setup_summary_text(describe_run_setup(run)));
  if (const std::string unchecked = unchecked_text(run.cases); !unchecked.empty())
    add_diagnostics(out, "", "not checked: " + unchecked);
  for (size_t i = 0; i < suites.size(); ++i) {
    const std::vector<CaseResult>& cases = suites[i].cases;
    out += fmt::format("  KTAP version 1\n  1..{}\n", cases.size());
    for (size_t k = 0; k < cases.size(); ++k) add_case(out, k + 1, cases[k]);
    const bool failed =
        std::any_of(cases.begin(), cases.end(), [](const CaseResult& c) { return c.failed(); });
    const bool skipped = std::all_of(cases.begin(), cases.end(),
                                     [](const CaseResult& c) { return c.verdict == Verdict::skip; });
    out += fmt::format("{} {} {}{}\n", failed ? "not ok" : "ok", i + 1, ktap_description(suites[i].name),
                       skipped ? " # SKIP" : "");
  }
  return out;
}

}  // namespace o2lab

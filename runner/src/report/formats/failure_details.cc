// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/formats/failure_details.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "judge/failure/failure_signature.h"
#include "judge/failure/failure_story.h"
#include "judge/failure/headline.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

/// Returns a message from its second line on, unless the headline has all of it.
std::vector<std::string> further_lines_of(const Finding& finding) {
  constexpr ptrdiff_t kLinesAtEachEnd = 3;
  if (const auto line = assertion_as_line(finding.text);
      line && !contains(*line, "...") && !contains(finding.text, "\nGoogle Test trace:"))
    return {};
  std::vector<std::string> lines = split_lines(finding.text);
  if (!lines.empty()) lines.erase(lines.begin());
  if (std::ssize(lines) > 2 * kLinesAtEachEnd)
    lines.insert(lines.erase(lines.begin() + kLinesAtEachEnd, lines.end() - kLinesAtEachEnd), "...");
  return lines;
}

/// The headline has a script's command after its expansion, so the source is quoted only if it differs.
std::string place_of_failure(const CaseResult& result) {
  for (const Finding& message : result.messages)
    if (is_evidence(message) && !message.file.empty())
      return message.place() + (contains(message.text, "$") && !quotes_command(result.reason(), message.text)
                                    ? ": " + message.text
                                    : "");
  return result.messages.front().place();
}

/// Adds the first finding with each further label.
void append_later_findings(std::vector<std::string>& out, const CaseResult& result) {
  std::set<std::string> labels{result.label()};
  for (const Finding& later : result.messages)
    if (later.failure != FailureClass::none && labels.insert(result.label(later)).second)
      out.push_back(fmt::format("then {}: {}", result.label(later), headline_of(result, later)));
}

void append_kernel_report(std::vector<std::string>& out, const CaseKernelReport& report) {
  constexpr size_t kMaxLines = 40;
  // Registers and unreliable frames would push the call trace beyond the limit.
  static const Pattern filler(
      R"(\] +(\? |Code: |Modules linked in:|(R[A-DS01][A-Z0-9]|[CD]R\d|[CF]S|PKRU): ))");
  std::vector<std::string> lines = split_lines(report.text);
  std::erase_if(lines,
                [](const std::string& line) { return filler.find_first(line.substr(0, 80)).has_value(); });
  for (size_t i = 0; i < std::min(lines.size(), kMaxLines); ++i) out.push_back("| " + lines[i]);
  if (lines.size() > kMaxLines) out.emplace_back("...");
}

}  // namespace

std::vector<std::string> FailureDetails::lines_of(const CaseResult& result) {
  if (result.messages.empty()) return {};
  const Finding& first = result.messages.front();
  const CaseKernelReport* report = failing_report_of(result);
  std::vector<std::string> out;
  if (report == nullptr || first.failure == FailureClass::expectation) out = further_lines_of(first);
  if (const std::string place = place_of_failure(result); !place.empty()) out.push_back("at " + place);
  for (const Finding& message : result.messages)
    if (is_evidence(message) && message.file.empty())
      std::ranges::move(split_lines(message.text), std::back_inserter(out));
  const bool is_report_first = first.kind == FindingKind::kernel_report;
  if (!is_report_first) append_later_findings(out, result);
  if (const std::string title = syzbot_title_of(result); !title.empty())
    out.push_back("syzbot's title: " + title);
  if (report != nullptr && quoted_report_titles_.insert(mask_numbers(report->title)).second) {
    if (!out.empty() && out.back().starts_with("| ")) out.emplace_back("the kernel's report:");
    append_kernel_report(out, *report);
  }
  if (is_report_first) append_later_findings(out, result);
  for (std::string& line : out) line = to_truncated_line(strip_terminal_escapes(line), kMaxHeadlineBytes);
  return out;
}

std::string FailureDetails::markdown_of(const CaseResult& result) {
  // Unlike a fenced block, an indented one cannot be ended by the text in it.
  std::string out;
  for (const std::string& line : lines_of(result)) out += "\n      " + line;
  return out.empty() ? "" : "\n" + out + "\n";
}

}  // namespace o2lab

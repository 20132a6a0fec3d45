// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/headline.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "judge/failure/finding_id.h"
#include "judge/older_results.h"

namespace o2lab {

namespace {

/// Reads the message of an assertion from the top.
class AssertionReader {
 public:
  explicit AssertionReader(const std::string& text) : lines_(split_lines(text)) {}

  /// Returns what was compared, which is empty for FAIL(), or nothing if the text is not from GoogleTest.
  std::optional<std::string> read_comparison() {
    if (lines_.size() < 2) return std::nullopt;
    if (lines_[0] == "Failed") return take("Failed");
    if (take("Expected equality of these values:")) return read_equality();
    if (const auto expression = take("Value of: ")) return read_value_of(*expression);
    if (const auto relation = take("Expected: (")) return "expected (" + *relation;
    return std::nullopt;
  }

  /// Returns the rest, which the case has added with <<.
  std::string read_explanation() {
    std::string out;
    for (; next_ < lines_.size() && lines_[next_] != "Google Test trace:"; ++next_)
      if (const std::string line = trimmed(lines_[next_]); !line.empty())
        out += (out.empty() ? "" : " / ") + line;
    return to_truncated_line(out, 300);
  }

 private:
  /// If the next line starts with `prefix`, consumes the line and returns its rest.
  std::optional<std::string> take(std::string_view prefix) {
    if (next_ == lines_.size() || !lines_[next_].starts_with(prefix)) return std::nullopt;
    return to_truncated_line(lines_[next_++].substr(prefix.size()));
  }

  std::string read_operand() {
    const std::string expression = take("  ").value_or("");
    const auto value = take("    Which is: ");
    return value ? fmt::format("{} ({})", expression, *value) : expression;
  }

  std::string read_equality() {
    const std::string left = read_operand(), right = read_operand();
    if (take("With diff:"))
      while (next_ < lines_.size() && !lines_[next_].empty()) ++next_;
    return fmt::format("{} differs from {}", left, right);
  }

  /// EXPECT_TRUE() prints the actual value first. EXPECT_THAT() prints it last, after any number of lines.
  std::string read_value_of(const std::string& expression) {
    if (const auto actual = take("  Actual: ")) {
      take("Expected: ");
      return fmt::format("{} is {}", expression, *actual);
    }
    std::string expected = take("Expected: ").value_or("");
    while (next_ < lines_.size() && !lines_[next_].starts_with("  Actual: "))
      expected += " " + lines_[next_++];
    return fmt::format("{} is {}, expected: {}", expression, take("  Actual: ").value_or(""),
                       to_truncated_line(expected));
  }

  const std::vector<std::string> lines_;
  size_t next_ = 0;
};

}  // namespace

std::optional<std::string> assertion_as_line(const std::string& text) {
  AssertionReader reader(text);
  const std::optional<std::string> comparison = reader.read_comparison();
  if (!comparison) return std::nullopt;
  const std::string explanation = reader.read_explanation();
  return explanation + (explanation.empty() || comparison->empty() ? "" : ": ") + *comparison;
}

bool is_evidence(const Finding& message) {
  return message.kind == FindingKind::note && message.failure == FailureClass::none && message.at.has_value();
}

static bool is_wait_aborted_by(const Finding& wait, const Finding& death) {
  return wait.kind == FindingKind::check && death.kind == FindingKind::death && death.at &&
         text_without_step_suffix(wait) == text_without_step_suffix(death);
}

const Finding& original_of(const CaseResult& result, const Finding& finding) {
  for (const Finding& other : result.messages)
    if (is_wait_aborted_by(finding, other)) return other;
  return finding;
}

bool repeats_earlier_finding(const CaseResult& result, const Finding& finding) {
  return std::ranges::any_of(result.messages,
                             [&](const Finding& other) { return is_wait_aborted_by(other, finding); });
}

std::optional<std::string> headline_from_evidence(const CaseResult& result, const Finding& finding) {
  // Only the first finding has evidence, but all findings of one audit have the same time.
  const auto first = std::ranges::find(result.messages, finding.at, &Finding::at);
  if (first == result.messages.end() || first->text != finding.text) return std::nullopt;
  for (const Finding& message : result.messages)
    if (is_evidence(message) && message.at == finding.at && !message.seen.empty()) return message.seen;
  return std::nullopt;
}

std::string headline_of(const CaseResult& result, const Finding& finding) {
  if (const auto line = headline_from_evidence(result, finding)) return *line;
  const std::string text = text_without_step_suffix(finding);
  if (const auto line = assertion_as_line(text)) return *line + finding.text.substr(text.size());
  // The time limit of a script names the step itself.
  if (const std::string step = "; last seen: " + finding.step; !finding.step.empty() && text.ends_with(step))
    return text.substr(0, text.size() - step.size()) + step_suffix(finding.step);
  return first_line(finding.text);
}

const CaseKernelReport* failing_report_of(const CaseResult& result) {
  const CaseKernelReport* same_title = nullptr;
  const std::vector<Finding> findings = findings_of(result);
  const auto finding = std::ranges::find(findings, FindingKind::kernel_report, &Finding::kind);
  if (finding == findings.end()) return nullptr;
  for (const CaseKernelReport& report : result.kernel_reports) {
    if (report.title != finding->seen) continue;
    if (report.at == finding->at) return &report;
    if (same_title == nullptr) same_title = &report;
  }
  return same_title;
}

}  // namespace o2lab

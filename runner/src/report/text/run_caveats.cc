// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/run_caveats.h"

#include <fmt/ranges.h>

#include <map>
#include <set>

#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "report/merge/legs.h"
#include "report/text/text.h"

namespace o2lab {

std::vector<std::string> repeat_commands_of(const RunResult& run) {
  if (run.statistics.contains(kRepeatCommandsKey))
    return run.statistics.at(kRepeatCommandsKey).get<std::vector<std::string>>();
  if (run.command.empty()) return {};
  return {run.command};
}

std::vector<std::string> input_warnings_of(const RunResult& run) {
  if (!run.statistics.contains(kInputWarningsKey)) return {};
  return run.statistics.at(kInputWarningsKey).get<std::vector<std::string>>();
}

std::vector<std::string> warning_lines(const RunResult& run) {
  const std::vector<CaseResult>& cases = run.cases;
  std::map<std::string, std::set<std::string>> cases_by_audit, texts_by_audit;
  for (const CaseResult& c : cases)
    for (const Finding& warning : c.warnings)
      if (!warning.audit.empty()) {
        cases_by_audit[warning.audit].insert(c.full_name());
        texts_by_audit[warning.audit].insert(warning.text);
      }
  std::set<std::string> seen;
  std::vector<std::string> out = input_warnings_of(run);
  for (const CaseResult& c : cases)
    for (const Finding& warning : c.warnings) {
      const size_t count = cases_by_audit[warning.audit].size();
      std::string detail = "the HTML report tags these cases with a warning";
      if (const std::string prefix = fmt::format("audit {}: ", warning.audit);
          texts_by_audit[warning.audit].size() == 1 && warning.text.starts_with(prefix))
        detail = to_truncated_line(warning.text.substr(prefix.size()));
      const std::string text =
          count > 2
              ? fmt::format("audit {} lacked evidence in {} cases, so its check of them is incomplete; {}",
                            warning.audit, count, detail)
              : fmt::format("{}: {}", c.full_name(), to_truncated_line(warning.text));
      if (seen.insert(text).second) out.push_back(text);
    }
  return out;
}

std::vector<std::string> retry_lines(const std::vector<CaseResult>& cases) {
  std::vector<std::string> out;
  for (const CaseResult& c : cases)
    for (const std::string& reason : c.retry_reasons)
      out.push_back(fmt::format("{}: {}", display_name(c), to_truncated_line(reason, 240)));
  return out;
}

std::string retried_passes_text(const std::vector<CaseResult>& cases) {
  const auto count = std::ranges::count_if(
      cases, [](const CaseResult& c) { return c.verdict == Verdict::pass && c.attempts > 1; });
  return count == 0 ? "" : format_count_with_noun(count, "case") + " passed only after a retry";
}

std::vector<std::string> skip_lines(const std::vector<CaseResult>& cases) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const CaseResult& c : cases)
    if (c.verdict == Verdict::skip) by_reason[to_truncated_line(c.reason(), 120)].push_back(display_name(c));
  std::vector<std::string> out;
  out.reserve(by_reason.size());
  for (const auto& [reason, names] : by_reason)
    out.push_back(fmt::format(
        "{}: {}",
        names.size() > 2 ? fmt::format("{} cases", names.size()) : fmt::format("{}", fmt::join(names, ", ")),
        reason.empty() ? "no reason given" : reason));
  return out;
}

std::string omitted_cases_text(const RunResult& run) {
  if (!run.statistics.contains(kOmittedCasesKey)) return "";
  return fmt::format("The selection lab-test omits {} standard cases; --selection standard selects them too.",
                     run.statistics.at(kOmittedCasesKey).dump());
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/repetitions.h"

#include <fmt/format.h>

#include <set>

#include "base/files/installed.h"
#include "report/merge/legs.h"
#include "report/text/text.h"
#include "stats/failure_rate.h"

namespace o2lab {

std::vector<std::string> repeated_case_summary_lines(const RunResult& run) {
  std::vector<std::string> out = run.answers;
  // Compute the failure rates separately for each leg of a merged run. Legs differ in kernel or topology, so
  // results from two legs are not repetitions of each other.
  for (const MergedRunLeg& leg : split_into_legs(run)) {
    const std::vector<CaseFailureRate> rates = repeated_case_rates(leg.run.cases);
    std::set<std::string> kernels;
    for (const CaseFailureRate& one : rates) kernels.insert(one.kernel);
    for (const CaseFailureRate& one : rates)
      out.push_back(fmt::format("{}{}{}: {}", one.case_name,
                                leg.name.empty() ? "" : fmt::format(" ({})", leg.name),
                                kernels.size() > 1 ? " on " + kernel_name_for_users(one.kernel) : "",
                                text_of(one.rate, stopping_rule_of(run))));
  }
  return out;
}

std::string repetitions_html(const RunResult& run) {
  const std::vector<std::string> lines = repeated_case_summary_lines(run);
  if (lines.empty()) return "";
  std::string out = "<h2>Repetitions</h2><ul>";
  for (const std::string& line : lines) out += "<li>" + escape_html(line) + "</li>";
  return out + fmt::format(
                   "</ul><p class=\"soft\">Brackets show the 95 % {}.</p>\n",
                   stopping_rule_of(run) == StoppingRule::fixed ? "Wilson interval" : "confidence sequence");
}

std::vector<std::string> kernel_comparison_summary_lines(const RunResult& run) {
  if (!run.statistics.contains("answer")) return {};
  return run.statistics.at("answer").get<std::vector<std::string>>();
}

std::string display_name_with_kernel(const CaseResult& result, const RunResult& run) {
  return display_name(result) +
         (run.statistics.contains("comparisons") ? " on " + kernel_name_for_users(result.flavour) : "");
}

}  // namespace o2lab

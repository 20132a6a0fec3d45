// SPDX-License-Identifier: GPL-2.0-or-later
// To add a column, add a row to kColumns. The code that measures the value records it with `result.fact(KEY,
// VALUE)`.
#include "report/html/columns.h"

#include <fmt/format.h>

#include <algorithm>

#include "judge/cost_metrics.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

/// Formats a duration for the table of cases. Returns an empty string for a skipped case, and for a test of
/// an external suite that reported no duration.
std::string format_case_time(const CaseResult& c, Duration time) {
  return c.verdict == Verdict::skip || (is_external_suite_test(c) && time == Duration::zero()) ? ""
                                                                                               : human(time);
}

std::string format_seconds_metric(const CaseResult& c, const char* key) {
  const auto found = c.facts.find(key);
  if (found == c.facts.end()) return "";
  return human(std::chrono::duration_cast<Duration>(std::chrono::duration<double>(found->second)));
}

std::string format_cost_counts(const CaseResult& c) {
  std::string out;
  for (const CostMetric& metric : {kDiskWritesPerOp, kDiskFlushesPerOp, kMessagesPerOp}) {
    const auto found = c.facts.find(metric.key);
    if (found == c.facts.end()) return "";
    out += fmt::format("{}{:.2f}", out.empty() ? "" : " / ", found->second);
  }
  return out;
}

constexpr CaseTableColumn kColumns[] = {
    {"Nodes", "", [](const CaseResult& c) { return std::to_string(c.nodes); }},
    {"Lab time",
     "measured by the clock of the nodes, which may skip idle time; all times in this report are lab time unless stated otherwise",
     [](const CaseResult& c) { return format_case_time(c, c.duration()); }},
    {"Real time", "elapsed time on the host, including earlier attempts",
     [](const CaseResult& c) {
       return c.host_time == Duration::zero() ? "" : format_case_time(c, c.host_time);
     }},
    {"Node CPU", "host CPU time used by the nodes",
     [](const CaseResult& c) { return format_seconds_metric(c, "node_cpu_seconds"); }},
    {"Cost", "disk writes / disk flushes / cluster messages per operation", format_cost_counts},
};

}  // namespace

std::vector<CaseTableColumn> non_empty_table_columns(const std::vector<CaseResult>& cases) {
  std::vector<CaseTableColumn> out;
  for (const CaseTableColumn& column : kColumns)
    if (std::ranges::any_of(cases, [&](const CaseResult& c) { return !column.text(c).empty(); }))
      out.push_back(column);
  return out;
}

}  // namespace o2lab

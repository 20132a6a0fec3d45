// SPDX-License-Identifier: GPL-2.0-or-later
// A new column is a row in kColumns. Whoever measures its figure says `result.fact(KEY, VALUE)`.
#include "report/columns.h"

#include <algorithm>

#include "suite/test_result.h"

namespace o2lab {
namespace {

/// Empty for a case that did not run, and for a test whose suite has not timed it.
std::string time_taken(const CaseResult& c, Duration time) {
  return c.verdict == Verdict::skip || (is_test(c) && time == Duration::zero()) ? "" : human(time);
}

std::string seconds_fact(const CaseResult& c, const char* key) {
  const auto found = c.facts.find(key);
  if (found == c.facts.end()) return "";
  return human(std::chrono::duration_cast<Duration>(std::chrono::duration<double>(found->second)));
}

constexpr Column kColumns[] = {
    {"Family", "", false, [](const CaseResult& c) { return c.family; }},
    {"Nodes", "", true, [](const CaseResult& c) { return std::to_string(c.nodes); }},
    {"Lab time",
     "by the clock of the nodes, which may skip idle time; all times on this page are lab time unless they say otherwise",
     true, [](const CaseResult& c) { return time_taken(c, c.duration()); }},
    {"Real time", "how long the host took, with earlier attempts", true,
     [](const CaseResult& c) { return c.host_time == Duration::zero() ? "" : time_taken(c, c.host_time); }},
    {"Node CPU", "CPU time of the host that the nodes used", true,
     [](const CaseResult& c) { return seconds_fact(c, "node_cpu_seconds"); }},
};

}  // namespace

std::vector<Column> columns_of(const std::vector<CaseResult>& cases) {
  std::vector<Column> out;
  for (const Column& column : kColumns)
    if (std::ranges::any_of(cases, [&](const CaseResult& c) { return !column.text(c).empty(); }))
      out.push_back(column);
  return out;
}

}  // namespace o2lab

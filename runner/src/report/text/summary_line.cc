// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/summary_line.h"

#include <fmt/format.h>

#include <cstdlib>

namespace o2lab {

VerdictCounts count_results(const std::vector<CaseResult>& cases) {
  VerdictCounts n;
  for (const CaseResult& c : cases) {
    if (c.verdict == Verdict::pass) ++n.passed;
    if (c.verdict == Verdict::skip) ++n.skipped;
    if (c.verdict == Verdict::error) ++n.errors;
    if (c.failed()) ++n.failed;
    if (c.failed_as_expected()) ++n.expected_failures;
    if (c.attempts > 1) ++n.retried;
  }
  return n;
}

std::string summary_line(const VerdictCounts& counts) {
  return fmt::format(
      "{} passed, {} failed, {} skipped{}", counts.passed, counts.failed, counts.skipped,
      counts.expected_failures == 0 ? "" : fmt::format(", {} failed as expected", counts.expected_failures));
}

std::string run_duration_text(const RunResult& run) {
  const auto clock = run.host.find("clock");
  const auto wall = run.host.find("wall_s");
  if (clock == run.host.end() || wall == run.host.end()) return human(run.duration);
  Duration lab_time = Duration::zero();
  for (const CaseResult& c : run.cases) lab_time += c.duration();
  const auto real_time = std::chrono::duration<double>(std::strtod(wall->second.c_str(), nullptr));
  return fmt::format("{} real time, {} lab time (--clock {})",
                     human(std::chrono::duration_cast<Duration>(real_time)), human(lab_time), clock->second);
}

}  // namespace o2lab

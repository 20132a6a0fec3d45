// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/progress.h"

#include <fmt/format.h>

#include <algorithm>

#include "report/formats/terminal_text.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

/// A trial that is overdue is assumed to take a quarter longer than it has so far.
Duration time_left_of(const RunningTrial& trial) {
  return trial.expected > trial.elapsed ? trial.expected - trial.elapsed : trial.elapsed / 4;
}

Duration estimate_from_running_trials(const Progress& progress, const std::vector<RunningTrial>& running) {
  Duration longest_rest{}, sum{};
  for (const RunningTrial& one : running) {
    longest_rest = std::max(longest_rest, time_left_of(one));
    sum += std::max(one.expected, one.elapsed);
  }
  const auto count = std::max<ptrdiff_t>(std::ssize(running), 1);
  const auto waiting = std::max<ptrdiff_t>(progress.total.value_or(0) - progress.finished - count, 0);
  return longest_rest + sum / count * waiting / count;
}

}  // namespace

std::string progress_line(const Progress& progress, int failed, const std::vector<RunningTrial>& running) {
  const Duration left = progress.time_left && *progress.time_left > 0s
                            ? *progress.time_left
                            : estimate_from_running_trials(progress, running);
  std::string out =
      fmt::format("{}{} done{}, about {} left{}", progress.finished,
                  progress.total ? fmt::format("/{}", *progress.total) : "",
                  failed > 0 ? fmt::format(", {} FAILED", failed) : "",
                  approximate_duration(std::max<Duration>(left, 1s)), progress.total ? "" : " in");
  for (const RunningTrial& one : running)
    out += fmt::format("{} {} {:.0f} s", &one == &running.front() ? ":" : ",", one.name,
                       to_seconds(one.elapsed));
  return out;
}

std::string finished_case_line(const Progress& progress, const CaseResult& result, const Terminal& terminal) {
  const std::string total = progress.total ? std::to_string(*progress.total) : "";
  const std::string count =
      fmt::format("[{:>{}}{}{}]", progress.finished, total.size(), total.empty() ? "" : "/", total);
  const std::string verdict =
      result.failed() ? terminal.colored("31", result.verdict == Verdict::error ? "ERROR" : "FAIL ")
      : result.verdict == Verdict::pass
          ? terminal.colored("32", "pass ")
          : terminal.colored("33", result.failed_as_expected() ? "known" : "skip ");
  std::string line =
      fmt::format("{} {} {:>7}  {}", count, verdict, human(result.waited()), result.full_name());
  if (terminal.columns == 0 && progress.time_left && progress.finished != progress.total)
    line += fmt::format("; about {} left", approximate_duration(*progress.time_left));
  return terminal.wrapped(line, count.size() + 1);
}

}  // namespace o2lab

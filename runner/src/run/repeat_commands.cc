// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/repeat_commands.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "base/shell_words.h"
#include "base/text/option_words.h"
#include "base/text/strings.h"
#include "caseapi/case_stacks.h"

namespace o2lab {

namespace {

/// A case without a clock of its own runs in real time, whatever --clock says.
bool options_also_fit(const AccelAndClock& options, const AccelAndClock& of_case) {
  return of_case.accel.empty() ||
         (of_case.accel == options.accel && (of_case.clock.empty() || of_case.clock == options.clock));
}

/// These options refuse a filter, or register other cases than those of the results. A filter would also
/// move the cases to other shards. A resumed run of an earlier release has --against for --baseline.
bool accepts_case_filter(const RunOptions& run) {
  const std::vector<std::string>& args = run.command_args;
  return (args.front() == "run" || args.front() == "smoke") && !run.command.starts_with("GTEST_") &&
         option_value(args, "--known-bugs") != "verify" &&
         std::ranges::none_of(std::array{"--baseline", "--against", "--plan", "--suite", "--xfstests"},
                              [&](const char* name) { return option_value(args, name).has_value(); });
}

}  // namespace

std::vector<std::string> with_accel_and_clock(std::vector<std::string> args, AccelAndClock used,
                                              const std::string& topology) {
  // The host that --connect names has the same clock again, and --clock would change the timeouts.
  if (option_value(args, "--connect")) used.clock.clear();
  for (const auto& [name, value] : used.options()) replace_option(args, name, value);
  // --clock real would otherwise change the default to the short timeouts.
  if (used.clock == "real" && topology == kAutoTopology && !option_value(args, "--plan") &&
      !option_value(args, "--resume"))
    set_default_option(args, "--topology", kAutoTopology);
  return args;
}

std::vector<std::string> commands_to_repeat_failures(const RunOptions& run,
                                                     const std::vector<CaseResult>& cases) {
  const std::string typed = shell_line(run.command_args);
  if (run.command_args.empty() || !run.command.ends_with(typed)) return {};
  const std::string variables_and_program = run.command.substr(0, run.command.size() - typed.size());

  std::map<AccelAndClock, std::set<std::string>> failed;
  for (const CaseResult& one : cases) {
    if (!one.failed() || one.accel_and_clock.accel.empty()) continue;
    AccelAndClock used = one.accel_and_clock;
    // A case in real time can share the command of any case with the same accelerator.
    for (const CaseResult& other : cases)
      if (used.clock.empty() && other.accel_and_clock.accel == used.accel)
        used.clock = other.accel_and_clock.clock;
    failed[used].insert(one.full_name());
  }
  std::vector<std::string> out;
  for (const auto& group : failed) {
    std::vector<std::string> args = with_accel_and_clock(run.command_args, group.first, run.topology);
    if (accepts_case_filter(run) && !std::ranges::all_of(cases, [&](const CaseResult& one) {
          return options_also_fit(group.first, one.accel_and_clock);
        })) {
      replace_option(args, "--gtest_filter", "");
      // A filter ends the default selection's choice of variants for the changed files.
      for (const std::string& name : group.second)
        if (contains(name, "/")) args.insert(args.end(), {"--cases", name});
      // GoogleTest accepts only this form.
      args.push_back(fmt::format("--gtest_filter={}", fmt::join(group.second, ":")));
    }
    out.push_back(variables_and_program + shell_line(args));
  }
  return out;
}

}  // namespace o2lab

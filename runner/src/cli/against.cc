// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab run --against: builds both kernels, selects the cases that can run on both, and compares them.
#include <fmt/format.h>

#include "base/error.h"
#include "cli/against_strategy.h"
#include "cli/gtest_flags.h"
#include "cli/make_ready.h"
#include "cli/run.h"
#include "cli/selection.h"
#include "run/kernel_choice.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

/// Returns the selected cases that can run on both kernels, and reports the others.
Rounds::Cases comparable_cases(const RunArguments& options) {
  Rounds::Cases cases;
  for (const RegisteredCase* one : wanted_cases(options)) {
    std::string reason = lacks_image(options.run, one->spec);
    for (const std::string& kernel : {options.run.flavour, options.against})
      if (reason.empty()) reason = lacks(options.run.repository, kernel, one->spec);
    if (reason.empty())
      cases.push_back(one);
    else
      fmt::print("o2lab: {} is skipped: {}\n", one->full_name(), reason);
  }
  if (cases.empty())
    fail(ErrorKind::input, "none of the selected cases can run on both {} and {}", options.run.flavour,
         options.against);
  return cases;
}

}  // namespace

int run_against(const RunArguments& options, const StopFd& stop) {
  refuse_gtest_choice("--against");
  if (!options.expected.empty()) fail(ErrorKind::input, "--against: --expected has no effect");
  refuse_unknown(options.patterns);
  make_ready(options.run, stop);
  for (const std::string& kernel : {options.run.flavour, options.against})
    ensure_kernel_built(options.run.repository, kernel, stop, stdout);
  const WorkerPool::Limits limits = limits_of(options);
  AgainstStrategy strategy(options, comparable_cases(options),
                           describe(load_kernel(options.run.repository, options.against)), limits.workers);
  return run_trials(strategy, options.run, limits, stop);
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// The options and entry points of `o2lab run`.
#pragma once

#include <map>

#include "cli/command.h"
#include "cli/selection.h"
#include "run/worker_pool.h"

namespace o2lab {

/// The parsed command line of `o2lab run`.
struct RunArguments : CaseChoice {
  CommandLine line;
  RunOptions run = default_run_options();
  /// number of parallel workers; 0: as many as the host has resources for
  int jobs = is_installed() ? 0 : 1;
  int repeat = 1;
  bool until_fail = false;
  double until_confident = 0;  ///< repeat until the result has this confidence; 0: off
  std::optional<double> rate;  ///< find out whether the failure rate is below or above this value
  double within = 0.1;         ///< required half-width of the confidence interval
  std::string against;         ///< the second kernel, FLAVOUR or FLAVOUR@PART
  std::string expected;        ///< file to use instead of cases/expected.toml
  bool no_skips = false;
  std::string resume;  ///< directory of the run to resume

  std::string plan, leg;  ///< the nightly plan file, and the leg of it to run; empty: no plan
  std::string plan_id;    ///< the ID in the plan file
  std::map<std::string, Duration> planned;  ///< the expected duration of each case, from the plan file

  std::string suite;                 ///< directory of an external test suite; empty: none
  std::vector<std::string> command;  ///< the command that runs the suite
  std::string node;                  ///< the node on which that command runs
  std::optional<Duration> limit;     ///< the timeout of that command
};

int run_cases(const RunArguments& options, const StopFd& stop);
/// Implements `o2lab run --against`.
int run_against(const RunArguments& options, const StopFd& stop);
/// Returns the number of workers and the trial timeout that the options ask for.
WorkerPool::Limits pool_limits_for(const RunArguments& options);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>

#include "cli/command.h"
#include "cli/selection.h"
#include "run/worker_pool.h"

namespace o2lab {

/// What the user has asked of `o2lab run`.
struct RunArguments : CaseChoice {
  CommandLine line;
  RunOptions run = default_run_options();
  int jobs = is_installed() ? 0 : 1;  ///< labs at the same time; 0: as many as the host carries
  int repeat = 1;
  bool until_fail = false;
  double until_confident = 0;  ///< repeat until the answer has this probability; 0: off
  std::optional<double> rate;  ///< is the failure rate below or above this?
  double within = 0.1;         ///< half-width of the interval to reach
  std::string against;         ///< the second kernel, FLAVOUR or FLAVOUR@PART
  std::string expected;        ///< file to use instead of cases/expected.toml
  bool no_skips = false;
  std::string resume;  ///< directory of the run to resume

  std::string plan, leg;                    ///< file of the night's plan, and which leg of it; empty: none
  std::string plan_id;                      ///< from that file
  std::map<std::string, Duration> planned;  ///< from that file: expected duration of each case

  std::string suite;                 ///< folder of a suite of the user; empty: none
  std::vector<std::string> command;  ///< of the suite
  std::string node;                  ///< where it runs
  std::optional<Duration> limit;     ///< that it may take
};

int run_cases(const RunArguments& options, const StopFd& stop);
/// `o2lab run --against`.
int run_against(const RunArguments& options, const StopFd& stop);
/// How many labs both have, and how long a case may take.
WorkerPool::Limits limits_of(const RunArguments& options);

}  // namespace o2lab

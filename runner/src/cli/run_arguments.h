// SPDX-License-Identifier: GPL-2.0-or-later
// The options of `o2lab run`, which `try` and the plans of nightly runs use too.
#pragma once

#include <map>

#include "cli/cases/selection.h"
#include "cli/command.h"
#include "run/worker_pool.h"

namespace o2lab {

/// The parsed command line of `o2lab run`.
struct RunArguments : CaseChoice {
  CommandLine line;
  RunOptions run = default_run_options();
  /// the number of parallel workers; 0 means as many as the host has resources for
  int jobs = is_installed() ? 0 : 1;
  int repeat = 1;
  bool until_fail = false;
  /// --until-confident: repeat until the result has this confidence (0 to 1); 0 means off
  double until_confident = 0;
  std::optional<double> rate;  ///< --rate: decide whether the failure rate is below or above this fraction
  double within = 0.1;   ///< --within: the required half-width of the confidence interval of the failure rate
  std::string against;   ///< --baseline: the kernel to compare with, FLAVOUR or FLAVOUR@PART
  std::string expected;  ///< --known-failures: the file to use instead of cases/expected.toml
  std::string known_bugs = "auto";     ///< --known-bugs: auto, excuse or strict
  std::vector<SettingValue> settings;  ///< --nodes, --modules, …: applied to every selected case
  bool fail_on_skip = false;
  bool build_only = false;
  std::string resume_dir;                           ///< directory of the run to resume
  std::optional<HostClock::time_point> budget_end;  ///< when the time of --budget is used up

  /// the nightly plan file, and the name of the section (leg) to run from it; empty without a plan
  std::string plan, leg;
  std::string plan_id;  ///< the ID of the nightly plan, as stored in the plan file
  std::map<std::string, Duration>
      planned_durations;  ///< the expected duration of each case, from the plan file

  std::string suite;                 ///< directory of an external test suite; empty: none
  std::vector<std::string> command;  ///< the command that runs the external suite
  std::string node;                  ///< the node on which the external suite runs

  bool runs_xfstests = false;     ///< the selected cases are tests of xfstests
  bool random_order = false;      ///< start the tests in an order that the seed determines
  std::string xfstests_baseline;  ///< --baseline; empty: the shipped one
  bool compares_with_unpatched = false;
};

/// Returns the number of workers and the trial timeout that the options ask for.
WorkerPool::Limits pool_limits_for(const RunArguments& options);

}  // namespace o2lab

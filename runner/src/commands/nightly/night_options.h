// SPDX-License-Identifier: GPL-2.0-or-later
// The options of `o2lab nightly`. Each has a variable, through which make, systemd, Slurm and CI set it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "cli/args.h"

namespace o2lab {

struct NightOptions {
  std::string action = "run";
  int number = 0;  ///< the argument of the actions build and shard
  std::vector<std::string> patterns, only, run_arguments;
  std::optional<Duration> budget;
  std::optional<int> sample;
  std::optional<int> keep;  ///< empty: all nights
  std::string jobs, git, base, table, legs, kernel, suites, notify, fail_on, export_dir;
  std::string additions;  ///< the list of --with
  bool starts_plan = false, requires_all_rows = false, compares_in_build = false;
  fs::path dir, results;
};

/// Returns nothing if the user asked for help. Removes the variables from the environment, because the kernel
/// build and the tests of o2lab would take some of them for their own.
std::optional<NightOptions> parse_night_options(Args& args);

}  // namespace o2lab

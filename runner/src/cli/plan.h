// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and writes plan.json, which divides the cases of a nightly run among hosts (shards).
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/builds/inputs.h"
#include "cli/run_arguments.h"
#include "report/merge/merge.h"

namespace o2lab {

/// A test case of a nightly run, and the shard (host) to which the plan assigns it.
struct PlannedCase {
  std::string name;
  int shard_index = 0;
  double expected_seconds = 0;  ///< expected duration of the case
  Duration duration() const {
    return std::chrono::milliseconds(static_cast<int64_t>(expected_seconds * 1000));
  }
};

/// One configuration of a nightly run: a kernel, a case selection and a topology. The command line and
/// plan.json call a configuration a "leg".
struct PlannedConfiguration {
  std::string name;    ///< the value for --leg, for example "lab-all"
  std::string kernel;  ///< kernel flavour, for example "lab"
  std::string case_selection;
  std::string topology;  ///< empty if each case uses its own topology
  RunInputHashes input_hashes;
  std::vector<PlannedCase> cases;
};

/// The contents of a nightly run. The plan is made once, before the run starts, and assigns each case to a
/// shard. Therefore all hosts agree on the assignment, a restarted shard gets the same cases again, and a
/// merge can detect missing results.
struct NightlyPlan {
  std::string id;
  uint64_t seed = 0;
  int shard_count = 1;
  std::vector<PlannedConfiguration> configurations;
};

/// Returns the contents of plan.json.
nlohmann::ordered_json plan_json(const NightlyPlan& plan);
/// Returns an error message if a case of this configuration no longer exists, or if its kernels or image have
/// changed since the plan was made. Otherwise returns an empty string.
std::string outdated_configuration_error(const PlannedConfiguration& leg, RunOptions run_options);
/// Reads plan.json. Throws ErrorKind::input, with the file name, if the file is invalid.
NightlyPlan read_plan(const fs::path& file);
const PlannedConfiguration& find_planned_configuration(const NightlyPlan& plan, const std::string& name);
/// Returns every case of the nightly run, so that merge_runs() can detect missing results.
std::vector<ExpectedCase> expected_cases_of(const NightlyPlan& plan);
/// Returns the expected duration of each case in one configuration of a nightly run, by case name.
std::map<std::string, Duration> expected_case_durations(const PlannedConfiguration& leg);

/// Implements `o2lab run --plan FILE --leg NAME`: sets the kernel, selection, topology, seed and cases of
/// this host's shard in `options`. GTEST_TOTAL_SHARDS and GTEST_SHARD_INDEX select the shard. Both variables
/// are then unset, so that GoogleTest does not divide the cases again. Throws ErrorKind::input if the shard
/// count differs from the plan, and ErrorKind::environment if this host's kernels differ from the plan.
void apply_nightly_plan(RunArguments& options);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and writes plan.json, which divides the cases of a nightly run among hosts (shards).
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/inputs.h"
#include "cli/run.h"
#include "report/merge.h"

namespace o2lab {

/// A case and the shard that runs it.
struct PlannedCase {
  std::string name;
  int shard = 0;
  double seconds = 0;  ///< expected duration
  Duration length() const { return std::chrono::milliseconds(static_cast<int64_t>(seconds * 1000)); }
};

/// A leg is one configuration within a nightly run: a kernel, a selection and a topology.
struct PlannedLeg {
  std::string name;    ///< for example "lab-all"
  std::string kernel;  ///< flavour
  std::string selection;
  std::string topology;  ///< empty if each case uses its own topology
  RunInputs inputs;
  std::vector<PlannedCase> cases;
};

/// The contents of a nightly run. The plan is made once, before the run starts, and assigns each case to a
/// shard. Therefore all hosts agree on the assignment, a restarted shard gets the same cases again, and a
/// merge can detect missing results.
struct NightPlan {
  std::string id;
  uint64_t seed = 0;
  int shards = 1;
  std::vector<PlannedLeg> legs;
};

/// Returns the contents of plan.json.
nlohmann::ordered_json plan_json(const NightPlan& plan);
/// Describes what has changed for this leg since the plan was made; empty if nothing has.
std::string outdated_leg_error(const PlannedLeg& leg, RunOptions run_options);
/// Reads plan.json. Throws an input error that names the file if it is invalid.
NightPlan read_plan(const fs::path& file);
const PlannedLeg& planned_leg(const NightPlan& plan, const std::string& name);
/// Returns every case of the nightly run, for merge_runs().
std::vector<ExpectedCase> expected_of(const NightPlan& plan);
/// Returns the expected duration of each case of the leg.
std::map<std::string, Duration> durations_of(const PlannedLeg& leg);

/// Sets the options for `o2lab run --plan FILE --leg NAME` to run this host's shard: kernel, selection,
/// topology, seed and cases. GoogleTest's sharding variables select the shard and are then removed from the
/// environment, because the plan has already divided the cases. Throws an input error if they do not fit the
/// plan, and an environment error if this host has other kernels.
void apply_plan(RunArguments& options);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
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

/// One run of the night, with its kernel, selection and topology.
struct PlannedLeg {
  std::string name;    ///< "lab-all"
  std::string kernel;  ///< flavour
  std::string selection;
  std::string topology;  ///< empty: what each case asks for
  RunInputs inputs;
  std::vector<PlannedCase> cases;
};

/// What a night runs. The plan is made once, before the night starts, and assigns each case to a shard. So
/// all hosts agree on who runs what, a restarted shard gets the same cases again, and a merge can tell which
/// results are missing.
struct NightPlan {
  std::string id;
  uint64_t seed = 0;
  int shards = 1;
  std::vector<PlannedLeg> legs;
};

/// Returns the contents of plan.json.
nlohmann::ordered_json plan_json(const NightPlan& plan);
/// Describes what has changed for this leg since the plan was made; empty if nothing has.
std::string outdated_leg_error(const PlannedLeg& leg, RunOptions session);
/// Throws an input error that names the file.
NightPlan read_plan(const fs::path& file);
const PlannedLeg& planned_leg(const NightPlan& plan, const std::string& name);
/// Returns every case of the night, for merge_runs().
std::vector<ExpectedCase> expected_of(const NightPlan& plan);
/// Returns the expected duration of each case of the leg.
std::map<std::string, Duration> durations_of(const PlannedLeg& leg);

/// Sets the options for `o2lab run --plan FILE --leg NAME` to run this host's shard: kernel, selection,
/// topology, seed and cases. GoogleTest's sharding variables select the shard and are then removed from the
/// environment, because the plan has already divided the cases. Throws an input error if they do not fit the
/// plan, and an environment error if this host has other kernels.
void apply_plan(RunArguments& options);

}  // namespace o2lab

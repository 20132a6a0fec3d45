// SPDX-License-Identifier: GPL-2.0-or-later
// Describes the structure of a merged run. A part is one of the runs that were merged. A leg is the set of
// parts with the same kernel and topology; its parts are shards that ran on different hosts.
#pragma once

#include <string>
#include <vector>

#include "judge/result.h"
#include "stats/stored_case.h"

namespace o2lab {

/// One of the runs that were merged.
struct RunPart {
  std::string id;
  std::string leg;   ///< empty if there is only one leg
  std::string host;  ///< host name
  KernelInfo kernel;
  std::string accel;
  std::string topology;
  Shard shard;
  uint64_t seed = 0;
  std::string command;
  int cases = 0;  ///< number of cases from this part
};
/// Reads the parts from `statistics.parts` of a results.json; empty if the run was not merged.
std::vector<RunPart> parts_of(const RunResult& run);
/// Returns the leg that the case ran in, from the suffix @LEG of its directory. Returns an empty string if
/// there is only one leg.
std::string leg_of(const CaseResult& result);
/// Name to display: SUITE.NAME, with the leg if the run has several.
std::string display_name(const CaseResult& result);

struct RunLeg {
  std::string name;  ///< empty if there is only one leg
  RunResult run;     ///< the cases of the leg, with kernel, topology, seed and command of its first part
  std::vector<size_t> cases;  ///< indices of these cases in the whole run
  /// False if no part belongs to this leg. All of its cases are then lost, and its kernel is unknown.
  bool has_part = false;
};
/// Splits a run into its legs, without empty ones; legs that have parts come first. A run that was not merged
/// is a single leg.
std::vector<RunLeg> legs_of(const RunResult& run);

/// Keys of the cases in the history database, in the order of run.cases.
std::vector<CaseKey> keys_of(const RunResult& run);

struct Suite {
  /// SUITE, or SUITE@LEG, because readers of JUnit and KTAP identify a case only by its names.
  std::string name;
  std::vector<CaseResult> cases;  ///< never empty
};

/// Groups the cases of a leg by suite, in the order in which they first ran.
std::vector<Suite> by_suite(const RunLeg& leg);

}  // namespace o2lab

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
struct MergedRunPart {
  std::string id;
  std::string leg_name;  ///< name of this run's kernel and topology group (leg); empty if there is only one
  std::string host;      ///< host name
  KernelInfo kernel;
  std::string qemu_accelerator;
  std::string topology;
  Shard shard;
  uint64_t seed = 0;
  std::string command;
  int case_count = 0;  ///< number of case results that this run contributed
};
/// Returns the runs that were merged into `run`, from `statistics.parts` of its results.json. The result is
/// empty if `run` is not a merged run.
std::vector<MergedRunPart> parts_of_merged_run(const RunResult& run);
/// Returns the name of the leg (the kernel and topology group of a merged run) that the case ran in, from the
/// suffix "@LEG" of the case's directory. Returns an empty string if the run has only one leg.
std::string leg_name_of(const CaseResult& result);
/// Returns "Suite.Name", followed by the name of the leg in parentheses if the case is from a merged run with
/// several kernels or topologies.
std::string display_name(const CaseResult& result);

/// The cases of a merged run that ran with the same --kernel and topology.
struct MergedRunLeg {
  std::string name;  ///< empty if the run has only one leg
  RunResult run;     ///< the leg's cases, with the kernel, topology, seed and command of its first shard
  std::vector<size_t> case_indices;  ///< indices of the leg's cases in the `cases` of the merged run
  /// False if none of the merged runs belongs to this leg. All cases of the leg are then placeholders for
  /// missing results, and the leg's kernel is unknown.
  bool has_any_shard_results = false;
};
/// Splits a merged run into its legs (groups of cases with the same kernel and topology). Legs without cases
/// are left out, and legs with only missing results come last. A run that was not merged is returned as a
/// single leg.
std::vector<MergedRunLeg> split_into_legs(const RunResult& run);

/// Keys of the cases in the history database, in the order of run.cases.
std::vector<CaseKey> case_keys_of(const RunResult& run);

struct Suite {
  /// The name of the suite. "@LEG" is appended for a merged run with several legs (kernel and topology
  /// groups), because CI systems identify a case only by its suite name and case name.
  std::string name;
  std::vector<CaseResult> cases;  ///< the results of the suite's cases; never empty
};

/// Groups the cases of a leg by test suite. The suites are in the order in which they first ran.
std::vector<Suite> group_cases_by_suite(const MergedRunLeg& leg);

}  // namespace o2lab

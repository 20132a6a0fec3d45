// SPDX-License-Identifier: GPL-2.0-or-later
// The work of one lab: it runs random programs, recognises known bugs and shrinks all other findings.
#pragma once

#include <deque>
#include <functional>
#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "fuzz/generator.h"
#include "fuzz/known_bugs.h"
#include "fuzz/shrunk_finding.h"
#include "fuzz/target.h"

namespace o2lab {

/// A finding that is not shrunk yet.
struct FuzzSuspect {
  FuzzProgram program;
  FuzzProgram history;  ///< all that had run on the volume, in case the finding depends on that
  FuzzFinding finding;
  bool ends_lab = false;  ///< each reproduction costs new nodes
  /// The symptoms of each candidate that has run, by a hash of the candidate.
  std::map<std::string, std::vector<FuzzFinding>> outcomes = {};
  int64_t cost = 0;    ///< of those candidates, in operations
  double seconds = 0;  ///< their host time
};

struct FuzzCounters {
  int64_t volumes = 0, programs = 0, calls = 0;
  double search_seconds = 0, shrink_seconds = 0;  ///< in host time
  std::map<std::string, int64_t> hits = {};       ///< the number of findings of each known bug
  std::map<std::string, int64_t> successes = {};  ///< the calls of the search that succeeded, by name
  /// The number of programs from which the trigger of each crash or hang was removed, and of all such
  /// programs.
  std::map<std::string, int64_t> avoided = {};
  int64_t steered_programs = 0;
  int64_t unchecked_volumes = 0;  ///< fsck did not run because of an earlier failure, or has aborted
  int64_t drawn_operations = 0, removed_operations = 0;  ///< the latter were triggers
  int64_t failovers = 0;                                 ///< the failover programs among `programs`
  double failover_seconds = 0;                           ///< their part of `search_seconds`
  /// Returns by how many seconds the failover programs have exceeded their part of the search.
  double failover_lead() const;
  /// Returns the counters that a result stores, by the name of their metric.
  std::map<std::string, double> metrics() const;
  FuzzCounters& operator+=(const FuzzCounters& other);
};

/// What a lab is to do and what it has done. A job that loses its nodes can continue on others.
struct FuzzJob {
  std::string file_system = "ocfs2";
  uint64_t seed = 0;
  /// The volumes to search. The seed and the number of a volume determine its format and its programs.
  int64_t next_volume = 0, end_volume = 0;
  double seconds = 0;  ///< no volume is begun after the job has worked for this long
  std::vector<KnownFuzzBug> known = {};
  std::deque<FuzzSuspect> suspects = {};
  std::vector<ShrunkFinding> shrunk = {};
  FuzzCounters counters = {};
  bool ends_at_finding = false;
  int nodes = 0;               ///< FuzzSearchOptions::nodes; 0: all nodes of the lab
  bool has_failovers = false;  ///< the lab has at least kMinFailoverNodes
  double failover_lead = 0;    ///< FuzzCounters::failover_lead() of the earlier jobs
};

struct FuzzSearchOptions {
  FuzzMix mix = {};
  std::optional<FuzzVolume> volume = {};  ///< the format of all volumes; empty: a random one for each
  /// 0: as many as take a few seconds and fit on the volume. Otherwise, a volume that is used up is replaced.
  int programs_per_volume = 0;
  bool always_avoids_known_crashes = false;  ///< if false, one of eight programs keeps their triggers
  int nodes = 2;                             ///< of a random volume with more than one node
  int failover_nodes = 0;                    ///< of the failover programs; 0: there are none
  /// Called whenever the job has changed. The text says what the lab is doing.
  std::function<void(const std::string&)> on_progress = [](const std::string&) {};
};

/// Shrinks the job's suspects, then searches. Returns early if the target becomes unusable.
void run_fuzz_job(FuzzTarget& target, FuzzJob& job, const FuzzSearchOptions& options);

void to_json(nlohmann::json& out, const FuzzProgram& program);
void from_json(const nlohmann::json& in, FuzzProgram& program);
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(FuzzFinding, symptom, detail, origin)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(KnownFuzzBug, bug, file_system, symptom, detail, volume,
                                                operations, origin, same_file)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(FuzzSuspect, program, history, finding, ends_lab, outcomes,
                                                cost, seconds)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ShrunkFinding, program, finding, symptoms, original_length,
                                   is_reproducible)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(FuzzCounters, volumes, programs, calls, search_seconds,
                                                shrink_seconds, hits, successes, avoided, steered_programs,
                                                unchecked_volumes, drawn_operations, removed_operations,
                                                failovers, failover_seconds)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(FuzzJob, file_system, seed, next_volume, end_volume, seconds,
                                                known, suspects, shrunk, counters, ends_at_finding, nodes,
                                                has_failovers, failover_lead)

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// What a run of `o2lab fuzz` has done so far. It is stored in the run directory, for --resume.
#pragma once

#include "campaign/bug_folder.h"
#include "fuzz/failover_generator.h"

namespace o2lab {

struct FuzzSettings {
  std::string file_system = "ocfs2";
  std::string kernel = {};
  std::string reference = {};  ///< the kernel on which each finding is tried too; empty for none
  uint64_t seed = 0;
  double seconds = 0;
  int shard_index = 0, shard_count = 1;
  int nodes = 2;           ///< of a volume that several nodes mount
  bool is_strict = false;  ///< --known-bugs strict
  bool has_failovers = false;

  int lab_nodes() const { return has_failovers ? std::max(nodes, kMinFailoverNodes) : nodes; }
};

struct FuzzState {
  FuzzSettings settings;
  double elapsed_seconds = 0;
  int64_t job_count = 0;
  FuzzCounters counters = {};
  std::deque<FuzzSuspect> suspects = {};
  std::vector<FuzzBug> bugs = {};
  std::vector<KnownFuzzBug> learned = {};  ///< predicates for `bugs`

  /// Returns the next job, which gets the oldest suspect. No two jobs of any shard search the same volume.
  FuzzJob next_job(const std::vector<KnownFuzzBug>& known, double seconds);
  /// Adds the results of a job. A finding that duplicates an earlier one only adds a predicate for that.
  void absorb(const FuzzJob& job);

  void save(const fs::path& run_dir) const;
  /// Includes the jobs that were running when the run ended. Throws ErrorKind::input.
  static FuzzState load(const fs::path& run_dir);
};

/// Returns the file through which the trial with this seed gets its input and returns its results.
fs::path fuzz_trial_file(const fs::path& run_dir, uint64_t trial_seed);

}  // namespace o2lab

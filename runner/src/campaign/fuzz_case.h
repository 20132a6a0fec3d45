// SPDX-License-Identifier: GPL-2.0-or-later
// Fuzzes within one case, for `make lab-test` and the nightly run.
#pragma once

#include "fuzz/lab_target.h"
#include "fuzz/search.h"

namespace o2lab {

struct FuzzCaseLimits {
  uint64_t seed = 0;
  int64_t volumes = 0;
  Duration host_time = 1h;                 ///< no volume is begun after this time
  std::vector<KnownFuzzBug> ignored = {};  ///< findings to ignore besides those of the known bugs
};

inline constexpr int kMaxFuzzRestarts = 10;

/// Runs the job, and calls `restart_nodes` each time that a known bug has made the target unusable. Ends
/// early if another finding has done that, or if a suspect has needed kMaxFuzzRestarts; the job then has
/// suspects left. Returns the number of restarts.
int run_fuzz_job_with_restarts(FuzzTarget& target, FuzzJob& job, const FuzzSearchOptions& options,
                               const std::function<void()>& restart_nodes);

/// Returns the shrunk findings of the job, and the suspects that no known bug may explain.
std::vector<ShrunkFinding> findings_so_far(const FuzzJob& job);

/// Searches on the case's nodes. Each finding that no known bug explains fails the case and gets a
/// bug folder in findings/ of the case's directory as soon as it appears. If such a finding takes a node
/// down, the search ends and the finding is not shrunk. The case needs the cluster of ForFuzzing().
void fuzz_in_case(Lab& lab, const FuzzCaseLimits& limits, FuzzSearchOptions options = {});

}  // namespace o2lab

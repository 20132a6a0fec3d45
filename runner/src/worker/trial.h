// SPDX-License-Identifier: GPL-2.0-or-later
// The unit of work that the worker pool sends to a worker.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

namespace o2lab {

/// One run of one case. Settings that apply to the whole run, such as a fault schedule, are in RunOptions.
struct Trial {
  std::string test = {};    ///< the full case name, Suite.Name
  unsigned repetition = 0;  ///< added to the seed of the run
  std::string kernel = {};  ///< if set, overrides the kernel that the case and the run select
  /// If not negative, the nodes load the modules of this prefix of the patch series in `kernel`. They then
  /// stay up for the next trial of the same case.
  int prefix = -1;
  bool boots = false;  ///< boot new nodes instead of restoring a checkpoint or reusing nodes
  /// Start the nodes from their bases, and set up a new cluster. Trials from the checkpoint of a cluster
  /// share its volume, lock masters and timers, so their results are not independent.
  bool is_independent = false;
  std::string as = {};       ///< if set, replaces the case name (without the suite) in the results
  bool known_red = false;    ///< a failure is expected, so no bundle is written
  int side = 0;              ///< the caller's tag for the trial, such as its side in an A/B test
  std::string label = {};    ///< shown after the case name in progress output; not sent to the worker
  bool keeps_clock = false;  ///< do not retry a failure on a slower clock, where a race may end differently
  std::string restored_step = {};  ///< see KnownBugPolicy
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Trial, test, repetition, kernel, prefix, boots, is_independent, as,
                                   known_red, side, keeps_clock, restored_step)

}  // namespace o2lab

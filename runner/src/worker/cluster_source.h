// SPDX-License-Identifier: GPL-2.0-or-later
// The interface through which an attempt at a case gets its cluster.
#pragma once

#include <string>

#include "base/fd.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Provides the cluster for a case and decides what happens to it afterwards. FreshCluster starts new nodes
/// for each attempt, and ModuleSwapCluster reuses running nodes.
class ClusterSource {
 public:
  virtual ~ClusterSource() = default;

  /// Does preparatory work, such as creating a checkpoint, that does not count towards the case's duration.
  /// Returns false if nodes failed meanwhile; the reason is then recorded as a failure of the case. Never
  /// throws.
  virtual bool prepare_for_case(const CaseSpec&) { return true; }
  /// Brings the cluster to the state in which the case starts, using `seed` for random choices. Returns the
  /// key of the checkpoint that the nodes were restored from, or an empty string if they booted.
  virtual std::string bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t seed) = 0;
  /// Returns the directory for the logs and disk images of the nodes.
  virtual fs::path log_dir(const fs::path& case_dir) const = 0;
  /// Makes the nodes release the volumes, so that fsck can check them.
  virtual void release_volumes(const CaseSpec& spec) = 0;
  /// Ends the case. Afterwards all logs of its nodes are in `case_dir`.
  virtual void end_case(const fs::path& case_dir) = 0;
  /// Powers off nodes that were kept for later cases.
  virtual void power_off() = 0;
};

}  // namespace o2lab

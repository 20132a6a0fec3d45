// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "base/fd.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Provides the cluster of a case and decides what happens to it after the case. Attempts at a case differ
/// only in this.
class ClusterSource {
 public:
  virtual ~ClusterSource() = default;

  /// Prepares what does not count as time of the case. Returns false if nodes failed on the way, which fails
  /// the case: the evidence has the reason. Never throws.
  virtual bool get_ready(const CaseSpec&) { return true; }
  /// Brings the cluster to the state in which the case starts. `seed`: for random choices on the way. Returns
  /// the key of the checkpoint that the nodes were restored from; empty if they booted.
  virtual std::string bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t seed) = 0;
  /// Folder where the nodes of a case write their logs and disks.
  virtual fs::path log_dir(const fs::path& case_dir) const = 0;
  /// Makes the nodes release the volumes, so that fsck can check them.
  virtual void release(const CaseSpec& spec) = 0;
  /// Ends the case. Afterwards all logs of its nodes are in `case_dir`.
  virtual void end(const fs::path& case_dir) = 0;
  /// Powers off nodes that were kept for later cases.
  virtual void power_off() = 0;
};

}  // namespace o2lab

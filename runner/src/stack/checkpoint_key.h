// SPDX-License-Identifier: GPL-2.0-or-later
// Computes the cache key of a checkpoint from everything that determines the saved cluster.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "cluster/cluster.h"
#include "stack/ready.h"

namespace o2lab {

/// Returns everything that determines the state of a cluster at `ready`: the virtual machine, the builds, the
/// stack's steps and the hypervisor version. Returns null if a build has no hash, in which case no checkpoint
/// may be used.
nlohmann::json checkpoint_inputs(const ClusterPlan& plan, Ready ready, const std::string& hypervisor);

/// Returns the hash of `inputs` as 16 hex digits.
std::string checkpoint_key(const nlohmann::json& inputs);

/// Returns the checkpoint directory of this host. Hosts may share the cache directory, but each needs its own
/// checkpoints: memory saved on one CPU does not run on another, and file locks may not work across hosts.
fs::path checkpoint_dir();

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Computes the cache key of a checkpoint from everything that determines the saved cluster.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "cluster/cluster.h"
#include "stack/ready.h"

namespace o2lab {

/// The version of the checkpoint file format.
inline constexpr int kCheckpointFormatVersion = 5;

/// Returns everything that determines the state of a cluster at `ready`: the virtual machine, the builds, the
/// stack's steps and the hypervisor version. Returns null if a build has no hash, in which case no checkpoint
/// may be used.
nlohmann::json checkpoint_inputs(const ClusterPlan& plan, Ready ready, const std::string& hypervisor);

/// Returns `plan` without shared disks, and without the stack and requirements that are set up after the
/// boot. Its nodes have the same kernel command line and the same devices otherwise.
ClusterPlan without_disks_and_requirements(ClusterPlan plan);

/// Returns, by node number, everything that determines the base checkpoints for a cluster. Neither the
/// modules nor the disks nor the stack are among the inputs. Returns nothing if the image does not support
/// bases.
std::map<int, nlohmann::json> base_checkpoint_inputs(const ClusterPlan& plan, const std::string& hypervisor);

/// Returns the hash of `inputs` as 16 hex digits.
std::string checkpoint_key(const nlohmann::json& inputs);

/// Returns the checkpoint directory of this host. Hosts may share the cache directory, but each needs its own
/// checkpoints: memory saved on one CPU does not run on another, and file locks may not work across hosts.
fs::path checkpoint_dir();

}  // namespace o2lab

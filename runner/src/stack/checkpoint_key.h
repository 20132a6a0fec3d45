// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "cluster/cluster.h"
#include "stack/ready.h"

namespace o2lab {

/// Everything that determines the state of a cluster of this plan once this program has brought it to
/// `ready`: machine, builds, the steps of its stack, and the version of the hypervisor. Null when the builds
/// do not say what they were made from; then no checkpoint may be kept.
nlohmann::json checkpoint_inputs(const ClusterPlan& plan, Ready ready, const std::string& hypervisor);

/// 16 hex digits.
std::string checkpoint_key(const nlohmann::json& inputs);

/// The folder for checkpoints of this host. Hosts may share the cache, but memory saved on one CPU does not
/// run on another, and file locks may not work between hosts.
fs::path checkpoint_dir();

}  // namespace o2lab

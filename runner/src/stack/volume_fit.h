// SPDX-License-Identifier: GPL-2.0-or-later
// Fits a cluster to the volumes that the user has described by an image, mkfs options or mount options.
#pragma once

#include "cluster/topology.h"
#include "stack/ready.h"
#include "storage/volume_identity.h"

namespace o2lab {

/// The part of a topology that one case uses.
struct VolumeUse {
  int nodes = 1;
  int volumes = 1;
  Ready ready = Ready::mounted;
};

/// Returns what an image, the mkfs options and the mount options state, in this order.
std::vector<VolumeIdentity> described_volumes(Requirements requirements, const std::string& format,
                                              Ready ready);

/// Replaces the lab's defaults for the cluster's name, the heartbeat mode and the size of the disks with what
/// the volumes need. Throws ErrorKind::input if the user's settings contradict each other.
void fit_cluster_to_volumes(Topology& topology, const VolumeUse& use);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>

#include "host.h"

namespace o2member {

struct ClusterNode {
  std::string name;
  uint32_t id = 0;      ///< the cluster manager's number of it, from 1
  std::string address;  ///< dotted IPv4, or a host name
  bool joined = false;  ///< a member of corosync now
};

struct ClusterNodes {
  std::string cluster;
  std::vector<ClusterNode> nodes;
  uint32_t own = 0;    ///< id of this machine
  uint32_t token = 0;  ///< ms until corosync misses a node
};

/// Who is configured to be in the cluster, running or not, by corosync's cmap (corosync.conf(5),
/// cmap_keys(7)). Addresses are those of this link of its network, from 0. Throws Failure.
ClusterNodes corosync_nodes(int link);

/// Who is a member of corosync now; nothing when it does not answer.
std::optional<Names> corosync_members();
using GetMembers = std::function<std::optional<Names>()>;

/// Whether a look at a key of cmap has found it; false where it does not exist. Throws Failure at any other
/// answer, which says nothing of what there is. `error`: a cs_error_t.
bool cmap_key_exists(int error, const std::string& key);

/// First IPv4 address of a host name or of its text; empty if there is none.
std::string resolve_ipv4(const std::string& host);

}  // namespace o2member

// SPDX-License-Identifier: GPL-2.0-or-later
// The links of corosync. Each is an IPv4 subnet on the one cluster Ethernet, and link 0 carries all other
// traffic too.
#pragma once

#include <optional>
#include <string>

#include "net/frame.h"

namespace o2lab {

inline constexpr int kMaxCorosyncLinks = 2;

/// Returns the addresses of a link without the node's number: "10.77.0." for link 0, "10.78.0." for link 1.
std::string corosync_link_prefix(int link);

/// Returns the link to which an IPv4 or ARP frame is addressed, if any.
std::optional<int> corosync_link_of(Frame frame);

}  // namespace o2lab

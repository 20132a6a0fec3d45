// SPDX-License-Identifier: GPL-2.0-or-later
// Forges TCP resets, for the `reset` network fault.
#pragma once

#include <vector>

#include "net/frame.h"

namespace o2lab {

/// Turns a TCP segment over IPv4 into a reset by the same sender (RFC 9293, 3.5.2), with the same sequence
/// number and no data. A receiver that gets it instead of the segment drops the connection at once, provided
/// that it has received everything sent before. Empty when the frame is anything else or truncated.
std::vector<std::byte> as_tcp_reset(Frame frame);

}  // namespace o2lab

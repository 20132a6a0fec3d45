// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the traffic of fs/dlm, over TCP or SCTP, from a capture of the switch. The switch records a frame
// before a fault changes it, so the result is what the nodes have sent, and not what has arrived.
#pragma once

#include <functional>
#include <string>

#include "base/clock.h"
#include "base/fd.h"
#include "base/node_numbers.h"
#include "net/dlm_packet.h"

namespace o2lab {

struct DlmWireEvent {
  enum class Kind {
    packet,     ///< `from` has sent `packet`; what the transport repeats appears once
    malformed,  ///< `from` has sent a packet with `error`
    gap,        ///< the capture lacks some data of `from`
    reset,      ///< a connection between the two nodes was reset or refused
    closed,     ///< `from` has closed its direction of a connection
    disturbed,  ///< a fault has dropped, delayed or changed a frame
  };
  Kind kind = Kind::packet;
  TimePoint at = {};
  int from = 0, to = 0;
  int connection = 0;                         ///< a number for both directions of the connection
  TimePoint connected_at = TimePoint::min();  ///< the minimum if the connection is older than the capture
  bool is_sctp = false;
  DlmPacket packet = {};
  size_t digest = 0;  ///< a hash of the packet's bytes
  std::string error = {};
};

/// Calls `visit` for each event, in the order of the capture.
void read_dlm_capture(const fs::path& file, const std::function<void(const DlmWireEvent&)>& visit,
                      const NodeNumbers& numbers = {});

}  // namespace o2lab

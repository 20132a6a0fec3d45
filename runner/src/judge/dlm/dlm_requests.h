// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that each lock request of fs/dlm gets one reply of the right kind. A node processes the messages of
// a peer in order, so a reply proves that all earlier requests must have been answered. No time limit is
// needed.
#pragma once

#include <deque>
#include <map>
#include <tuple>

#include "judge/dlm/dlm_violations.h"

namespace o2lab {

class DlmRequests {
 public:
  explicit DlmRequests(DlmViolations& violations) : violations_(violations) {}

  void on_lock_message(const DlmWireEvent& event);
  /// A recovery may discard the open requests of its lockspace.
  void on_recovery_command(uint32_t lockspace);
  /// Forgets the requests between the two nodes of a message that may be a duplicate.
  void forget(const DlmWireEvent& event);

 private:
  struct Queue {
    std::deque<DlmWireEvent> open;
    size_t optional_count = 0;  ///< this many requests at the front need no reply
    /// Empty until a reply has matched. Before that, a reply may be for a request that is not in the capture.
    std::optional<DlmWireEvent> last_reply;
  };
  void on_reply(const DlmWireEvent& reply, DlmKind request_kind);

  DlmViolations& violations_;
  std::map<std::tuple<uint32_t, int, int>, Queue> queues_;  ///< by lockspace, requester and responder
};

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the recovery commands of fs/dlm (fs/dlm/recoverd.c, rcom.c). A recovery has four stages. A node may
// go on after a stage only when status replies have told it that all members have finished that stage.
#pragma once

#include <deque>
#include <map>
#include <tuple>

#include "judge/dlm/dlm_violations.h"

namespace o2lab {

class DlmRecoveries {
 public:
  explicit DlmRecoveries(DlmViolations& violations) : violations_(violations) {}

  /// Takes every status request and its reply, because midcomms never repeats them. Returns true if the
  /// sender has begun a recovery.
  bool track_status(const DlmWireEvent& event);
  /// Takes the lock messages and recovery commands that are certainly no duplicates, after track_status().
  void check(const DlmWireEvent& event);
  /// Takes the other recovery commands.
  void tolerate_any_reply(const DlmWireEvent& event);

 private:
  /// One recovery, as one node sees it.
  struct Recovery {
    uint64_t number = 0, last_command_id = 0;
    bool is_aborted = false;
    bool knows_all_requests = true;
    std::map<int, int> status = {};                 ///< by peer: all bits that it has reported
    std::map<int, DlmWireEvent> last_replies = {};  ///< by peer
    std::map<std::tuple<int, DlmKind, uint64_t>, int> open_requests = {};  ///< by peer, kind and ID
  };
  Recovery* find(uint32_t lockspace, int node, uint64_t number);
  void check_reply(const DlmWireEvent& event, DlmKind request_kind);
  void require_stage(const Recovery& recovery, size_t stage, const DlmWireEvent& event);

  DlmViolations& violations_;
  std::map<std::pair<uint32_t, int>, std::deque<Recovery>>
      recoveries_;  ///< by lockspace and node; latest first
  /// By lockspace, node and peer: the recovery of the last status request.
  std::map<std::tuple<uint32_t, int, int>, uint64_t> last_polls_;
};

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the midcomms layer of fs/dlm (fs/dlm/midcomms.c): versions, sequence numbers, acknowledgements and
// the exchange of FINs. A session is the life of one pair of sequence counters between two nodes. It can
// outlast a connection, and ends with the FINs or with the restart of a node.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <unordered_map>

#include "judge/dlm/dlm_violations.h"

namespace o2lab {

class DlmSessions {
 public:
  /// What the layers above midcomms may assume about a packet.
  enum class Novelty {
    first,      ///< it is the next packet of its sender, and no earlier one is missing
    repeated,   ///< the receiver discards it as a duplicate
    uncertain,  ///< the capture cannot show which of the two it is
  };

  explicit DlmSessions(DlmViolations& violations) : violations_(violations) {}

  void on_boot(int node, TimePoint at) { boots_[node] = at; }
  /// Declares that a node or one of its tasks has waited at some time, so that a packet may have left late.
  void on_stall() { has_stalled_ = true; }
  Novelty on_packet(const DlmWireEvent& event);
  /// Takes every other kind of event.
  void on_transport_event(const DlmWireEvent& event);

 private:
  struct Sender {
    uint32_t version = 0;  ///< 0 until it has sent a packet
    int connection = 0;
    std::optional<uint32_t> first_sequence = {}, next_sequence = {};
    std::unordered_map<uint32_t, size_t> digests = {};  ///< by sequence number
    std::optional<DlmWireEvent> last = {}, fin = {};    ///< sequenced packets
    bool is_fin_acknowledged = false;
  };
  struct Session {
    TimePoint begun_at;
    bool is_fresh = false;       ///< both counters began at 0 within the capture
    bool may_repeat = false;     ///< a connection has broken, so midcomms sends unacknowledged packets again
    bool is_uncertain = false;   ///< a node may have reset its counters, or packets are missing
    bool was_disturbed = false;  ///< by a fault
    std::map<int, Sender> senders = {};

    bool has_ended_in_order() const;
  };

  Session& session_of(const DlmWireEvent& event);
  TimePoint last_boot_of_either(const DlmWireEvent& event) const;
  void check_version(Session& session, const DlmWireEvent& event);
  void check_unsequenced(Session& session, const DlmWireEvent& event);
  void check_acknowledgement(Session& session, const DlmWireEvent& event);
  Novelty check_sequence(Session& session, const DlmWireEvent& event);
  void check_close(Session& session, const DlmWireEvent& event);
  /// Reports a violation after which the state of the session is unknown.
  void give_up(Session& session, const std::string& title, const std::vector<DlmWireEvent>& packets);

  DlmViolations& violations_;
  bool has_stalled_ = false;
  std::map<int, TimePoint> boots_;
  std::map<std::pair<int, int>, std::shared_ptr<Session>> latest_;  ///< by the lower and the higher node
  std::map<int, std::shared_ptr<Session>> by_connection_;
};

}  // namespace o2lab

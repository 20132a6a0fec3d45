// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_traffic_audit.h"

#include <fmt/format.h>

#include "judge/dlm/dlm_grants.h"
#include "judge/dlm/dlm_recoveries.h"
#include "judge/dlm/dlm_requests.h"
#include "judge/dlm/dlm_sessions.h"

namespace o2lab {

namespace {

class DlmTrafficChecker {
 public:
  explicit DlmTrafficChecker(AuditResult& result) : violations_(result) {}

  void on_boot(int node, TimePoint at) { sessions_.on_boot(node, at); }

  void on_stall() { sessions_.on_stall(); }

  void on_event(const DlmWireEvent& event) {
    if (event.kind == DlmWireEvent::Kind::packet) return on_packet(event);
    sessions_.on_transport_event(event);
    // The packet that could not be read may have released a lock.
    if (event.kind == DlmWireEvent::Kind::gap || event.kind == DlmWireEvent::Kind::malformed) {
      requests_.forget(event);
      grants_.forget_all();
    }
  }

  std::string summary() const {
    std::string out = fmt::format("{} packets", packets_);
    if (repeated_ > 0) out += fmt::format("; {} were sent again after a reconnect", repeated_);
    if (uncertain_ > 0) out += fmt::format("; only the format of {} could be checked", uncertain_);
    return out;
  }

 private:
  void on_packet(const DlmWireEvent& event) {
    const DlmPacket& packet = event.packet;
    const DlmSessions::Novelty novelty = sessions_.on_packet(event);
    ++packets_;
    if (novelty == DlmSessions::Novelty::repeated) {
      ++repeated_;
      return;
    }
    if (packet.is_recovery_command()) requests_.on_recovery_command(packet.lockspace);
    if ((packet.kind == DlmKind::rcom_status || packet.kind == DlmKind::rcom_status_reply) &&
        recoveries_.track_status(event))
      grants_.on_recovery(packet.lockspace);
    if (novelty == DlmSessions::Novelty::uncertain) {
      ++uncertain_;
      requests_.forget(event);
      grants_.forget(event);
      if (packet.is_recovery_command()) recoveries_.tolerate_any_reply(event);
      return;
    }
    if (packet.is_lock_message() || packet.is_recovery_command()) recoveries_.check(event);
    if (packet.is_lock_message()) requests_.on_lock_message(event);
    if (packet.is_lock_message() || packet.kind == DlmKind::rcom_lock) grants_.on_packet(event);
  }

  DlmViolations violations_;
  DlmSessions sessions_{violations_};
  DlmRequests requests_{violations_};
  DlmGrants grants_{violations_};
  DlmRecoveries recoveries_{violations_};
  size_t packets_ = 0, repeated_ = 0, uncertain_ = 0;
};

}  // namespace

AuditResult audit_dlm_traffic(const DlmTraffic& traffic, const std::vector<Event>& timeline) {
  AuditResult result;
  DlmTrafficChecker checker(result);
  for (const Event& event : timeline)
    if (event.is(event_type::kNodePaused) ||
        (event.is(event_type::kTriggerFired) && event.fields.value("disturbance", "") == "park"))
      checker.on_stall();
  auto next = timeline.begin();
  traffic([&](const DlmWireEvent& event) {
    // A node that is restored from the checkpoint of a cluster continues its sessions.
    for (; next != timeline.end() && (next->at <= event.at || !next->is(event_type::kPowerOn)); ++next)
      if (next->is(event_type::kPowerOn) && !next->fields.value("restored", false))
        checker.on_boot(next->node, next->at);
    checker.on_event(event);
  });
  result.looked_at = checker.summary();
  return result;
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_wait_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/text/count_text.h"
#include "judge/dlm/dlm_operations.h"
#include "judge/dlm/dlm_violations.h"
#include "net/pcapng.h"
#include "net/tcp_segment.h"

namespace o2lab {

namespace {

/// The traffic during an operation.
struct OperationTraffic {
  DlmOperation operation;
  std::vector<DlmWireEvent> packets = {};  ///< those of the operation's node, without lock messages
  std::set<int> nodes = {};                ///< that node and its peers
  bool was_disturbed = false, was_reset = false;

  void add(const DlmWireEvent& event) {
    // The frames may reach the host before the console line with which the operation begins.
    if (event.at < operation.from - 1s || event.at > operation.to) return;
    was_disturbed = was_disturbed || event.kind == DlmWireEvent::Kind::disturbed;
    was_reset = was_reset || event.kind == DlmWireEvent::Kind::reset;
    if (event.kind != DlmWireEvent::Kind::packet || event.packet.is_lock_message() ||
        (event.from != operation.node && event.to != operation.node))
      return;
    packets.push_back(event);
    nodes.insert({event.from, event.to});
  }

  /// True for a packet with which the node shows that the operation advances.
  bool is_progress(const DlmWireEvent& event) const {
    const DlmPacket& packet = event.packet;
    if (operation.kind == DlmOperation::Kind::release)
      return event.from == operation.node && packet.kind == DlmKind::fin;
    // A node sends all lookups or locks at once, and then waits for the replies.
    if (event.to == operation.node)
      return packet.kind == DlmKind::rcom_lookup_reply || packet.kind == DlmKind::rcom_lock_reply;
    return packet.is_recovery_command() && !request_kind_of(packet.kind);
  }
};

struct DlmPause {
  TimePoint from, to;
  const DlmWireEvent* last_progress = nullptr;
};

std::vector<DlmPause> find_pauses(const OperationTraffic& traffic) {
  std::vector<DlmPause> out;
  DlmPause pause{traffic.operation.from, {}};
  const auto end_pause = [&](TimePoint at, const DlmWireEvent* progress) {
    pause.to = at;
    if (pause.to - pause.from >= kMaxDlmPause) out.push_back(pause);
    pause = {std::max(at, pause.from), {}, progress};
  };
  for (const DlmWireEvent& event : traffic.packets)
    if (traffic.is_progress(event)) end_pause(event.at, &event);
  end_pause(traffic.operation.to, nullptr);
  return out;
}

/// corosync sends a frame about every second, so a longer silence means that the node may have waited for
/// the host.
bool were_nodes_running(const SignsOfLife& signs, const std::set<int>& nodes, const DlmPause& pause) {
  return std::ranges::all_of(nodes, [&](int node) {
    const auto times = signs.find(node);
    if (times == signs.end()) return false;
    TimePoint last = pause.from;
    for (const TimePoint at : times->second)
      if (at > last && at - last < kMaxDlmPause / 2) last = at;
    return pause.to - last < kMaxDlmPause / 2;
  });
}

/// Returns what the node has waited for, or an empty string if dlm_controld may have caused the pause.
std::string describe_pause(const std::vector<Event>& timeline, const OperationTraffic& traffic,
                           const DlmPause& pause) {
  if (traffic.operation.kind == DlmOperation::Kind::recovery) return "in the recovery for a mount or unmount";
  const DlmWireEvent* const fin = pause.last_progress;
  if (fin == nullptr) return "at its unmount, before it sent a FIN";
  bool is_acknowledged = false, is_answered = false;
  for (const DlmWireEvent& event : traffic.packets) {
    if (event.from != fin->to || pause.to - event.at < kMaxDlmPause) continue;
    is_answered = is_answered || event.packet.kind == DlmKind::fin;
    is_acknowledged = is_acknowledged || (event.packet.kind == DlmKind::ack &&
                                          event.packet.acknowledged - 1 == fin->packet.sequence);
  }
  if (is_answered && is_acknowledged)
    return fmt::format("at its unmount, after it had exchanged FINs over {}", fin->is_sctp ? "SCTP" : "TCP");
  const std::optional<TimePoint> removal =
      find_removal_by_peer(timeline, traffic.operation, fin->to, pause.to);
  if (!removal || pause.to - *removal < kMaxDlmPause) return "";
  return fmt::format("at its unmount, because node{} did not {} its FIN", fin->to,
                     is_acknowledged ? "answer" : "acknowledge");
}

void report_pause(DlmViolations& violations, const OperationTraffic& traffic, const DlmPause& pause,
                  const std::string& description) {
  constexpr ptrdiff_t kQuotedPackets = 6;
  std::vector<DlmWireEvent> quoted;
  for (const DlmWireEvent& event : traffic.packets)
    if (event.at <= pause.from + 1s || (event.at == pause.to && traffic.is_progress(event)))
      quoted.push_back(event);
  quoted.erase(quoted.begin(), quoted.end() - std::min(kQuotedPackets, std::ssize(quoted)));
  const DlmOperation& operation = traffic.operation;
  violations.add(fmt::format("node{} waited for a timeout {}\nit made no progress for {} in the lockspace {}",
                             operation.node, description, human(pause.to - pause.from), operation.lockspace),
                 quoted, pause.to, {operation.node});
}

}  // namespace

SignsOfLife read_signs_of_life(const fs::path& capture) {
  SignsOfLife out;
  read_pcapng(capture, [&](int64_t lab_ns, Frame frame, std::string_view) {
    const std::optional<int> node = ipv4_sender_of(frame);
    if (!node) return;
    std::vector<TimePoint>& times = out[*node];
    if (times.empty() || from_ns(lab_ns) - times.back() > 50ms) times.push_back(from_ns(lab_ns));
  });
  return out;
}

AuditResult audit_dlm_waits(const std::vector<Event>& timeline, const DlmTraffic& traffic,
                            const std::function<SignsOfLife()>& signs_of_life) {
  AuditResult result;
  const std::vector<DlmOperation> operations = find_ordinary_dlm_operations(timeline);
  Duration longest{};
  std::vector<OperationTraffic> slow;
  for (const DlmOperation& operation : operations) {
    longest = std::max(longest, operation.to - operation.from);
    if (operation.to - operation.from >= kMaxDlmPause) slow.push_back({operation, {}, {operation.node}});
  }
  result.looked_at = format_count_with_noun(operations.size(), "step") + " of ordinary mounts and unmounts";
  if (!operations.empty()) result.looked_at += "; the longest took " + human(longest);
  if (slow.empty()) return result;

  traffic([&](const DlmWireEvent& event) {
    for (OperationTraffic& one : slow) one.add(event);
  });
  const SignsOfLife signs = signs_of_life();
  DlmViolations violations(result);
  size_t inconclusive = 0;
  for (const OperationTraffic& one : slow) {
    // A node notices that a fault has broken a connection only when it sends, and that packet may be lost.
    const bool was_reset_by_fault = one.was_reset && std::ranges::any_of(timeline, [&](const Event& event) {
                                      return event.at < one.operation.to && is_disturbance(event);
                                    });
    for (const DlmPause& pause : find_pauses(one)) {
      const std::string description = describe_pause(timeline, one, pause);
      if (one.was_disturbed || was_reset_by_fault || description.empty() ||
          !were_nodes_running(signs, one.nodes, pause))
        ++inconclusive;
      else
        report_pause(violations, one, pause, description);
    }
  }
  if (inconclusive > 0)
    result.looked_at += fmt::format("; a fault, a daemon or the host may have caused {}",
                                    format_count_with_noun(inconclusive, "pause"));
  return result;
}

}  // namespace o2lab

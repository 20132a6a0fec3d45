// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_sessions.h"

#include <fmt/format.h>

#include <algorithm>

#include "net/tcp_segment.h"

namespace o2lab {

bool DlmSessions::Session::has_ended_in_order() const {
  return !may_repeat && !is_uncertain && senders.size() == 2 &&
         std::ranges::all_of(senders, [](const auto& one) { return one.second.is_fin_acknowledged; });
}

TimePoint DlmSessions::last_boot_of_either(const DlmWireEvent& event) const {
  TimePoint out = TimePoint::min();
  for (const int node : {event.from, event.to})
    if (const auto boot = boots_.find(node); boot != boots_.end()) out = std::max(out, boot->second);
  return out;
}

DlmSessions::Session& DlmSessions::session_of(const DlmWireEvent& event) {
  std::shared_ptr<Session>& own = by_connection_[event.connection];
  if (own) return *own;
  const TimePoint boot = last_boot_of_either(event);
  if (event.connected_at < boot) {
    // A survivor can still write to the connection that it had with the node before the boot.
    own = std::make_shared<Session>(Session{.begun_at = event.at, .is_uncertain = true});
    return *own;
  }
  std::shared_ptr<Session>& latest = latest_[std::minmax(event.from, event.to)];
  const bool is_fresh =
      latest ? latest->begun_at < boot || latest->has_ended_in_order() : boot != TimePoint::min();
  if (!latest || is_fresh) {
    // A survivor that has not noticed the boot reconnects with the rest of its earlier session.
    const bool may_be_earlier = is_fresh && event.packet.kind != DlmKind::rcom_status;
    latest = std::make_shared<Session>(
        Session{.begun_at = event.at, .is_fresh = is_fresh, .is_uncertain = may_be_earlier});
    if (is_fresh)
      for (const int node : {event.from, event.to})
        latest->senders[node] = {.first_sequence = 0, .next_sequence = 0};
  }
  own = latest;
  return *own;
}

void DlmSessions::give_up(Session& session, const std::string& title,
                          const std::vector<DlmWireEvent>& packets) {
  if (!std::exchange(session.is_uncertain, true)) violations_.add(title, packets);
}

void DlmSessions::on_transport_event(const DlmWireEvent& event) {
  using Kind = DlmWireEvent::Kind;
  if (event.kind == Kind::malformed)
    violations_.add(fmt::format("node{} sent a malformed packet: {}", event.from, event.error), {event});
  if (event.kind == Kind::malformed || event.kind == Kind::gap) session_of(event).is_uncertain = true;
  std::shared_ptr<Session>& latest = latest_[std::minmax(event.from, event.to)];
  // The connections of a checkpoint can break before they have carried a packet.
  if (!latest && last_boot_of_either(event) == TimePoint::min())
    latest = std::make_shared<Session>(Session{.begun_at = event.at});
  const auto own = by_connection_.find(event.connection);
  for (Session* session : {latest.get(), own == by_connection_.end() ? nullptr : own->second.get()}) {
    if (session == nullptr) continue;
    if (event.kind == Kind::reset) session->may_repeat = true;
    if (event.kind == Kind::disturbed) session->was_disturbed = true;
  }
  if (event.kind == Kind::closed && own != by_connection_.end()) check_close(*own->second, event);
}

DlmSessions::Novelty DlmSessions::on_packet(const DlmWireEvent& event) {
  Session& session = session_of(event);
  Sender& sender = session.senders[event.from];
  if (sender.connection != 0 && sender.connection != event.connection) session.may_repeat = true;
  sender.connection = event.connection;
  sender.version = event.packet.version;
  check_version(session, event);
  Novelty novelty = Novelty::first;
  if (event.packet.sequence)
    novelty = check_sequence(session, event);
  else if (event.packet.kind == DlmKind::ack)
    check_acknowledgement(session, event);
  else
    check_unsequenced(session, event);
  return session.is_uncertain ? Novelty::uncertain : novelty;
}

void DlmSessions::check_version(Session& session, const DlmWireEvent& event) {
  const DlmPacket& packet = event.packet;
  const uint32_t peer_version = session.senders[event.to].version;
  // Nodes detect the version with status requests. Linux 6.1 sends the names without a number too.
  const DlmKind kind = request_kind_of(packet.kind).value_or(packet.kind);
  const bool needs_number =
      kind != DlmKind::rcom_status && kind != DlmKind::rcom_names && kind != DlmKind::ack;
  const auto report = [&](const char* problem) {
    give_up(session, fmt::format("node{} sent {} {}", event.from, name_of(packet.kind), problem), {event});
  };
  if (session.is_fresh && peer_version == 0 && packet.kind != DlmKind::rcom_status)
    report("before it could know the version of its peer");
  else if (packet.sequence && peer_version == kDlmVersion31)
    report("with a sequence number to a peer of version 3.1");
  else if (!packet.sequence && needs_number && packet.version == kDlmVersion32 &&
           peer_version == kDlmVersion32)
    report("without a sequence number");
}

void DlmSessions::check_unsequenced(Session& session, const DlmWireEvent& event) {
  const std::optional<DlmWireEvent>&own = session.senders[event.from].fin,
        &peer = session.senders[event.to].fin;
  // A node stops receiving when it has both sent and received a FIN.
  if (own && peer && !session.may_repeat && event.packet.kind == DlmKind::rcom_status_reply)
    give_up(session,
            fmt::format("node{} sent RCOM_STATUS_REPLY after both nodes had sent their FIN", event.from),
            {own->at < peer->at ? *own : *peer, own->at < peer->at ? *peer : *own, event});
  // A recovery resets the counters of a session whose shutdown is stuck, or whose peer was removed.
  if (own || session.may_repeat) session.is_uncertain = true;
}

void DlmSessions::check_acknowledgement(Session& session, const DlmWireEvent& event) {
  Sender& peer = session.senders[event.to];
  if (!peer.next_sequence) return;
  const int32_t excess = sequence_distance(*peer.next_sequence, event.packet.acknowledged);
  if (excess == 0 && peer.fin) peer.is_fin_acknowledged = true;
  if (excess <= 0) return;
  if (session.may_repeat) session.is_uncertain = true;
  std::vector<DlmWireEvent> packets{event};
  if (peer.last) packets.insert(packets.begin(), *peer.last);
  give_up(session, fmt::format("node{} acknowledged a packet that node{} had not sent", event.from, event.to),
          packets);
}

DlmSessions::Novelty DlmSessions::check_sequence(Session& session, const DlmWireEvent& event) {
  Sender& sender = session.senders[event.from];
  const uint32_t sequence = event.packet.sequence.value_or(0);
  if (session.may_repeat && (sender.fin || !sender.next_sequence)) session.is_uncertain = true;
  if (session.is_uncertain) return Novelty::uncertain;
  if (!sender.first_sequence) sender.first_sequence = sequence;
  const int32_t skipped = sequence_distance(sender.next_sequence.value_or(sequence), sequence);
  if (skipped == 0 && !sender.fin) {
    sender.next_sequence = sequence + 1;
    sender.digests[sequence] = event.digest;
    sender.last = event;
    if (event.packet.kind == DlmKind::fin) sender.fin = event;
    return Novelty::first;
  }
  if (session.may_repeat) {
    const auto earlier = sender.digests.find(sequence);
    if (earlier != sender.digests.end() ? earlier->second == event.digest
                                        : sequence_distance(*sender.first_sequence, sequence) < 0)
      return Novelty::repeated;
    // After a reconnect, packets that were never sent precede those that are sent again.
    session.is_uncertain = true;
    return Novelty::uncertain;
  }
  const std::string problem = sender.fin ? fmt::format("sent {} after its FIN", name_of(event.packet.kind))
                              : !sender.last ? "did not begin a session with the sequence number 0"
                              : skipped > 0  ? "skipped a sequence number"
                                             : "repeated a sequence number although no connection had broken";
  std::vector<DlmWireEvent> packets{event};
  if (sender.last) packets.insert(packets.begin(), *sender.last);
  give_up(session, fmt::format("node{} {}", event.from, problem), packets);
  return Novelty::uncertain;
}

void DlmSessions::check_close(Session& session, const DlmWireEvent& event) {
  // After 5 s, a node may close the connection without having seen the FIN.
  constexpr Duration kBeforeTimeout = 4s;
  const Sender &closer = session.senders[event.from], &peer = session.senders[event.to];
  if (has_stalled_ || session.may_repeat || session.was_disturbed || closer.connection != event.connection ||
      !closer.fin || !peer.fin || peer.is_fin_acknowledged ||
      event.at - std::min(closer.fin->at, peer.fin->at) > kBeforeTimeout)
    return;
  give_up(session,
          fmt::format("node{} closed its connection without acknowledging the FIN of node{}", event.from,
                      event.to),
          {*peer.fin, event});
}

}  // namespace o2lab

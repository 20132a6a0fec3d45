// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_traffic_audit.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "judge/failure/finding_id.h"
#include "report/dlm_recording_for_test.h"

namespace o2lab::dlm_traffic_audit_test {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using Position = DlmRecording::Position;

std::vector<std::string> violations_in(const DlmRecording& recording) {
  return titles_of(recording.audit_traffic());
}

auto is_like(const DlmWireEvent& other) {
  return [from = other.from, to = other.to](const DlmWireEvent& one) {
    return one.from == from && one.to == to;
  };
}

auto is_answer_to(const DlmWireEvent& other) {
  return [from = other.from, to = other.to](const DlmWireEvent& one) {
    return one.from == to && one.to == from;
  };
}

/// Returns the second reply of this kind between two nodes. The first shows that no request is missing.
Position second_reply(DlmRecording& recording, DlmKind kind) {
  const auto first = recording.find(kind);
  return recording.find(first + 1, kind, is_like(*first));
}

/// Inserts a packet after `position` as if its sender had sent it then, and renumbers the later ones.
void send_after(DlmRecording& recording, Position position, DlmWireEvent added) {
  added.packet.sequence = position->packet.sequence.value_or(0) + 1;
  for (auto later = position + 1; later != recording.traffic.end(); ++later)
    if (later->connection == position->connection && later->from == position->from && later->packet.sequence)
      ++*later->packet.sequence;
  recording.traffic.insert(position + 1, std::move(added));
}

/// Ends the recording after `position`, so that a change has no later consequences.
void end_after(DlmRecording& recording, Position position) {
  recording.traffic.erase(position + 1, recording.traffic.end());
}

TEST(DlmTrafficAudit, ChecksEveryPacketOfHealthyRecordings) {
  for (const char* name : {"mounts", "mounts-6.1", "remounts", "failover", "rejoin", "sctp", "lossy"}) {
    const DlmRecording recording(name);
    const AuditResult result = recording.audit_traffic();
    EXPECT_THAT(result.findings, IsEmpty()) << name;
    EXPECT_GT(recording.traffic.size(), 150U) << name;
    EXPECT_THAT(result.looked_at, Not(HasSubstr("only the format"))) << name;
  }
}

TEST(DlmTrafficAudit, AcceptsARecordingThatBeginsInTheMiddleOfTheTraffic) {
  for (const char* name : {"mounts", "failover", "rejoin"}) {
    const DlmRecording whole(name);
    for (ptrdiff_t cut = 1; cut < std::ssize(whole.traffic); cut += 17) {
      DlmRecording part = whole;
      const TimePoint at = part.traffic[cut].at;
      // A checkpoint is taken between two recoveries.
      if (!part.traffic[cut].packet.is_lock_message()) continue;
      part.traffic.erase(part.traffic.begin(), part.traffic.begin() + cut);
      std::erase_if(part.timeline, [&](const Event& event) { return event.at < at; });
      EXPECT_THAT(part.audit_traffic().findings, IsEmpty()) << name << " from " << cut;
    }
  }
}

TEST(DlmTrafficAudit, AcceptsRepeatedPacketsOnlyAfterAReset) {
  DlmRecording resets("resets");
  EXPECT_THAT(violations_in(resets), IsEmpty());
  EXPECT_THAT(resets.audit_traffic().looked_at, HasSubstr("sent again after a reconnect"));

  DlmRecording recording("lossy");
  const auto packet = second_reply(recording, DlmKind::convert_reply);
  recording.traffic.insert(packet, DlmWireEvent(*packet));
  EXPECT_THAT(violations_in(recording),
              ElementsAre("nodeN repeated a sequence number although no connection had broken"));
}

TEST(DlmTrafficAudit, FindsASkippedSequenceNumberAndQuotesItsNeighbours) {
  DlmRecording recording("lossy");
  const auto lost = second_reply(recording, DlmKind::convert_reply);
  const uint32_t sequence = lost->packet.sequence.value_or(0);
  end_after(recording, lost);
  lost->packet.sequence = sequence + 1;
  ASSERT_THAT(violations_in(recording), ElementsAre("nodeN skipped a sequence number"));
  const std::string text = recording.audit_traffic().findings.front();
  EXPECT_THAT(text, HasSubstr(fmt::format(" seq={} ", sequence - 1)));
  EXPECT_THAT(text, HasSubstr(fmt::format("node{} -> node{}  CONVERT_REPLY seq={} ", lost->from, lost->to,
                                          sequence + 1)));
}

TEST(DlmTrafficAudit, FindsCountersThatOutliveTheirSession) {
  for (const char* name : {"remounts", "rejoin"}) {
    DlmRecording recording(name);
    const auto close = std::ranges::find(recording.traffic, DlmWireEvent::Kind::closed, &DlmWireEvent::kind);
    const auto first =
        recording.find(close, DlmKind::rcom_names, [](const auto& one) { return one.packet.sequence == 0U; });
    first->packet.sequence = 40;
    EXPECT_THAT(violations_in(recording),
                ElementsAre("nodeN did not begin a session with the sequence number 0"))
        << name;
  }
}

TEST(DlmTrafficAudit, FindsAnAcknowledgementOfAnUnsentPacket) {
  DlmRecording recording("mounts");
  const auto fin = recording.find(DlmKind::fin);
  ++recording.find(fin, DlmKind::ack, is_answer_to(*fin))->packet.acknowledged;
  EXPECT_THAT(violations_in(recording), ElementsAre("nodeN acknowledged a packet that nodeN had not sent"));
}

TEST(DlmTrafficAudit, FindsAFinWithoutAcknowledgement) {
  DlmRecording recording("mounts");
  const auto fin = recording.find(DlmKind::fin);
  recording.traffic.erase(
      recording.find(recording.find(fin, DlmKind::fin, is_answer_to(*fin)), DlmKind::ack, is_like(*fin)));
  EXPECT_THAT(violations_in(recording),
              ElementsAre("nodeN closed its connection without acknowledging the FIN of nodeN"));
}

TEST(DlmTrafficAudit, FindsPacketsAfterAFin) {
  DlmRecording recording("mounts");
  const auto fin = recording.find(DlmKind::fin);
  DlmWireEvent late = *fin;
  late.packet.kind = DlmKind::remove;
  send_after(recording, fin, late);
  EXPECT_THAT(violations_in(recording), ElementsAre("nodeN sent REMOVE after its FIN"));
}

TEST(DlmTrafficAudit, AcceptsAStatusReplyOnlyUntilBothNodesHaveSentTheirFin) {
  DlmRecording recording("reply-follows-fin");
  EXPECT_THAT(violations_in(recording), IsEmpty());
  const auto fin = recording.find(DlmKind::fin, is_like({.from = 2, .to = 1}));
  const auto reply = recording.find(fin, DlmKind::rcom_status_reply);
  std::rotate(reply, reply + 1, recording.find(reply, DlmKind::fin) + 1);
  EXPECT_THAT(violations_in(recording),
              ElementsAre("nodeN sent RCOM_STATUS_REPLY after both nodes had sent their FIN"));
}

TEST(DlmTrafficAudit, ChecksTheDetectionOfVersions) {
  const DlmRecording healthy("rejoin");
  const auto is_new = [](const DlmWireEvent& one) { return one.connected_at != TimePoint::min(); };
  DlmRecording early = healthy;
  const auto status = early.find(DlmKind::rcom_status, is_new);
  DlmWireEvent names = *status;
  names.packet = {.kind = DlmKind::rcom_names, .sequence = 0};
  early.traffic.insert(status + 1, names);
  EXPECT_THAT(violations_in(early),
              ElementsAre("nodeN sent RCOM_NAMES before it could know the version of its peer"));

  DlmRecording bare("lossy");
  second_reply(bare, DlmKind::convert_reply)->packet.sequence.reset();
  EXPECT_THAT(violations_in(bare), ElementsAre("nodeN sent CONVERT_REPLY without a sequence number"));

  DlmRecording old = healthy;
  std::erase_if(old.traffic, [](const auto& one) { return one.packet.kind >= DlmKind::fin; });
  for (DlmWireEvent& one : old.traffic)
    if (one.from == 1) one.packet.version = kDlmVersion31;
  EXPECT_THAT(violations_in(old), Contains(HasSubstr("with a sequence number to a peer of version 3.1")));
  for (DlmWireEvent& one : old.traffic)
    if (one.from == 1 || one.to == 1) one.packet.sequence.reset();
  EXPECT_THAT(violations_in(old), IsEmpty());
}

TEST(DlmTrafficAudit, FindsASecondReply) {
  for (const auto& [name, kind] :
       {std::pair{"failover", DlmKind::request_reply}, std::pair{"lossy", DlmKind::convert_reply},
        std::pair{"mounts", DlmKind::rcom_names_reply}}) {
    DlmRecording recording(name);
    const auto reply = second_reply(recording, kind);
    end_after(recording, reply);
    send_after(recording, reply, *reply);
    EXPECT_THAT(violations_in(recording),
                ElementsAre(fmt::format("nodeN sent {} for which no request was open", name_of(kind))));
  }
}

TEST(DlmTrafficAudit, FindsAReplyOfTheWrongKind) {
  DlmRecording recording("lossy");
  second_reply(recording, DlmKind::convert_reply)->packet.kind = DlmKind::cancel_reply;
  EXPECT_THAT(violations_in(recording), ElementsAre("nodeN answered CONVERT with CANCEL_REPLY"));
}

TEST(DlmTrafficAudit, FindsAnUnansweredRequestUnlessARecoveryIntervenes) {
  DlmRecording recording("lossy");
  const auto reply = second_reply(recording, DlmKind::convert_reply);
  reply->packet.kind = DlmKind::bast;
  EXPECT_THAT(violations_in(recording),
              ElementsAre("nodeN did not answer CONVERT, but answered a later request"));
  DlmWireEvent status = *reply;
  status.packet = {.kind = DlmKind::rcom_status, .lockspace = reply->packet.lockspace, .recovery = 77};
  recording.traffic.insert(reply, status);
  EXPECT_THAT(violations_in(recording), IsEmpty());
}

TEST(DlmTrafficAudit, FindsIncompatibleModes) {
  DlmRecording recording("lossy");
  // The holders keep their modes, and send only unrelated messages.
  for (DlmWireEvent& one : recording.traffic)
    if (one.packet.kind == DlmKind::convert && one.packet.converts_down()) one.packet.kind = DlmKind::remove;
  EXPECT_THAT(violations_in(recording), ElementsAre("two locks held incompatible modes at once"));
}

TEST(DlmTrafficAudit, FindsIncompatibleModesAmongRecoveredLocks) {
  DlmRecording recording("failover");
  const auto lock = recording.find(DlmKind::rcom_lock,
                                   [](const auto& one) { return one.packet.granted_mode > dlm_mode::kNl; });
  end_after(recording, lock);
  DlmWireEvent rival = *lock;
  rival.packet.lock_id += 1000;
  rival.packet.granted_mode = dlm_mode::kEx;
  send_after(recording, lock, rival);
  EXPECT_THAT(violations_in(recording), ElementsAre("two locks held incompatible modes at once"));
}

TEST(DlmTrafficAudit, FindsWrongGrants) {
  DlmRecording twice("failover");
  DlmRecording weak = twice;
  const auto grant = twice.find(DlmKind::grant);
  end_after(twice, grant);
  send_after(twice, grant, *grant);
  EXPECT_THAT(violations_in(twice), ElementsAre("nodeN granted a lock that was not waiting"));
  weak.find(DlmKind::grant)->packet.granted_mode = dlm_mode::kCr;
  EXPECT_THAT(violations_in(weak), ElementsAre("nodeN granted another mode than the requested one"));
}

TEST(DlmTrafficAudit, FindsEachSkippedBarrier) {
  const DlmRecording healthy("failover");
  // Node 2 is never told that a stage has finished.
  const auto without_bits = [&](int bits) {
    DlmRecording recording = healthy;
    for (DlmWireEvent& one : recording.traffic)
      if (one.packet.kind == DlmKind::rcom_status_reply && one.to == 2 && one.packet.result > 0)
        one.packet.result &= ~bits;
    return violations_in(recording);
  };
  EXPECT_THAT(without_bits(0x03),
              Contains("nodeN went on with its recovery before all members had reported DLM_RS_NODES"));
  EXPECT_THAT(without_bits(0x0c),
              Contains("nodeN went on with its recovery before all members had reported DLM_RS_DIR"));
  EXPECT_THAT(without_bits(0x30),
              ElementsAre("nodeN reported a later status before all members had reported DLM_RS_LOCKS"));
  EXPECT_THAT(without_bits(0xc0),
              Contains("nodeN sent a lock request before all members had reported DLM_RS_DONE"));
}

TEST(DlmTrafficAudit, ReportsAMalformedPacketButNotItsConsequences) {
  DlmRecording recording("failover");
  const auto packet =
      recording.find(DlmKind::convert, [](const auto& one) { return one.packet.converts_down(); });
  packet->kind = DlmWireEvent::Kind::malformed;
  packet->error = "its version is unknown";
  EXPECT_THAT(violations_in(recording), ElementsAre("nodeN sent a malformed packet: its version is unknown"));
  packet->kind = DlmWireEvent::Kind::gap;
  EXPECT_THAT(violations_in(recording), IsEmpty());
}

TEST(DlmTrafficAudit, IdentifiesAFindingByItsFirstLine) {
  const auto id = [](const std::string& text) {
    return id_of({.text = text, .kind = FindingKind::audit, .audit = kDlmTrafficAuditName});
  };
  EXPECT_EQ(id("node1 skipped a sequence number\nGRANT"), id("node2 skipped a sequence number\nBAST"));
  EXPECT_NE(id("node1 skipped a sequence number\nGRANT"), id("node1 sent GRANT after its FIN\nGRANT"));
}

}  // namespace o2lab::dlm_traffic_audit_test

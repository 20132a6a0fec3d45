// SPDX-License-Identifier: GPL-2.0-or-later
// Unusual orders of events. tests/scripts/failover_times_test.sh checks recorded runs on all stacks.
#include "judge/events/case_incidents.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "incident/failover_spans.h"

namespace o2lab {
namespace case_incidents_test {

using enum FailoverPhase;
using testing::HasSubstr;

class CaseIncidents : public testing::Test {
 protected:
  void add(int second, int node, const EventType& type, nlohmann::json fields = nlohmann::json::object()) {
    events_.push_back({TimePoint(second * 1s), node, type.source, type.kind, std::move(fields)});
  }
  void dies(int second, int node, const char* cause) {
    add(second, node, event_type::kNodeDied, {{"cause", cause}});
  }
  void powers_off(int second, int node) {
    add(second, node, event_type::kPowerOff);
    dies(second, node, "host_power");
  }
  void kill(int second, int node) {
    add(second, node, event_type::kPowerCut);
    powers_off(second, node);
  }
  void sees(int second, int node, int peer, const char* change) {
    add(second, node, event_type::kMembershipChange, {{"node", std::to_string(peer)}, {"event", change}});
  }
  void logs(int second, int node, const std::string& text) {
    add(second, node, event_type::kConsoleLine, {{"text", text}});
  }
  void replay(int second, int node, const char* edge, int peer) {
    logs(second, node,
         fmt::format("ocfs2: {0} replay journal (node {1}, slot {1}) on device (8,0)", edge, peer));
  }
  void cut(int second, int node, int peer) {
    add(second, 0, event_type::kNetworkFault, {{"links", {{node, peer}, {peer, node}}}});
  }
  void evicts(int second, int node, int peer) {
    sees(second, node, peer, "down");
    logs(second, node, fmt::format("o2cb: o2dlm has evicted node {} from domain D", peer));
  }
  void begins_recovery(int second, int node, int peer) {
    logs(second, node, fmt::format("o2dlm: Begin recovery on domain D for node {}", peer));
  }
  void recovers(int from, int to, int node, int peer) {
    begins_recovery(from, node, peer);
    logs(to, node, "o2dlm: End recovery on domain D");
  }
  /// Returns a text such as "detection 60, lock_recovery no end".
  std::string spans(size_t index) const {
    const FailoverSpans all(incidents().at(index));
    std::string out;
    for (const FailoverSpan& span : all.spans())
      out += fmt::format("{}{} {}", out.empty() ? "" : ", ", name_of(span.phase),
                         span.end ? fmt::format("{:g}", all.rounded_seconds(span)) : "no end");
    return out;
  }
  std::vector<Incident> incidents() const { return find_incidents(events_, TimePoint()); }
  IncidentPhase phase(size_t index, FailoverPhase which) const { return incidents().at(index).phase(which); }

  std::vector<Event> events_;
};

TEST_F(CaseIncidents, RecoveryBelongsToTheLastDeathOfItsNodeHoweverLate) {
  kill(10, 3);
  sees(510, 1, 3, "down");
  replay(512, 1, "Begin", 3);
  replay(513, 1, "End", 3);
  replay(520, 1, "Begin", 2);
  replay(521, 1, "End", 2);
  add(530, 3, event_type::kPowerOn);
  kill(600, 3);
  sees(660, 1, 3, "down");
  replay(660, 1, "Begin", 3);
  powers_off(700, 1);
  ASSERT_EQ(incidents().size(), 2U) << "the power-off at the end is no death";
  EXPECT_EQ(phase(0, detection).duration(), 500s);
  EXPECT_EQ(phase(0, journal_replay).duration(), 3s);
  EXPECT_EQ(phase(1, detection).duration(), 60s);
  EXPECT_EQ(phase(1, journal_replay).absence_reason, "the journal replay on node1 did not end");
  for (const Incident& incident : incidents()) {
    EXPECT_EQ(nlohmann::json(incident).get<Incident>(), incident);
    for (const IncidentPhase& one : incident.phases)
      EXPECT_EQ(one.duration().has_value(), one.absence_reason.empty());
  }
}

TEST_F(CaseIncidents, FenceCountsFromTheFaultThatFitsItsCause) {
  add(5, 2, event_type::kDiskHang);
  cut(10, 1, 3);
  cut(20, 1, 2);
  dies(35, 2, "quorum");
  dies(40, 1, "quorum");
  dies(50, 4, "disk_timeout");
  EXPECT_EQ(phase(0, fence).duration(), 15s);
  EXPECT_THAT(phase(1, fence).absence_reason, HasSubstr("several faults"));
  EXPECT_THAT(phase(2, fence).absence_reason, HasSubstr("no injected fault"));
}

TEST_F(CaseIncidents, LostDiskIsDetectedFromTheFaultToTheGlobalEvent) {
  add(10, 2, event_type::kDiskHang);
  dies(70, 2, "disk_timeout");
  add(71, 1, event_type::kMembershipChange, {{"node", "2"}, {"event", "down"}, {"class", "region"}});
  sees(72, 1, 2, "down");
  EXPECT_EQ(phase(0, detection).duration(), 62s);
  EXPECT_EQ(spans(0), "fence 60, detection 2");
  EXPECT_FALSE(FailoverSpans(incidents().at(0)).is_takeover()) << "no volume was mounted";
}

TEST_F(CaseIncidents, WaitForALaterMountIsNoRecoveryTime) {
  kill(10, 2);
  sees(70, 1, 2, "down");
  sees(300, 1, 3, "up");
  replay(301, 3, "Begin", 2);
  replay(302, 3, "End", 2);
  EXPECT_EQ(phase(0, journal_replay).duration(), 1s);
  EXPECT_EQ(spans(0), "detection 60");
}

TEST_F(CaseIncidents, FenceByAPeerNeedsNoKnownFault) {
  add(10, 3, event_type::kPowerRequested, {{"by", 1}, {"action", "off"}});
  powers_off(11, 3);
  add(12, 3, event_type::kPowerRequestCompleted, {{"by", 1}, {"answer", "ok"}});
  EXPECT_EQ(phase(0, fence).duration(), 2s);
  EXPECT_THAT(phase(0, detection).absence_reason, HasSubstr("no injected fault"));
}

TEST_F(CaseIncidents, LeavingNodesDetectNothing) {
  kill(10, 1);
  sees(15, 2, 1, "down");
  sees(15, 2, 2, "down");
  sees(30, 2, 1, "up");
  sees(40, 2, 1, "down");
  EXPECT_THAT(phase(0, detection).absence_reason, HasSubstr("was back"));
}

TEST_F(CaseIncidents, ManagerDetectsFirstAndFencesUntilItSucceeds) {
  cut(10, 3, 1);
  for (const int second : {18, 30}) {
    add(second, 3, event_type::kPowerRequested, {{"by", 1}, {"action", "off"}});
    if (second == 30) powers_off(30, 3);
    add(second + 1, 3, event_type::kPowerRequestCompleted,
        {{"by", 1}, {"answer", second == 30 ? "ok" : "failed"}});
  }
  logs(32, 1, "dlm: volume0: remove member 3");
  logs(33, 1, "dlm: volume0: dlm_recover 5 generation 4 done: 264 ms");
  EXPECT_EQ(incidents().at(0).cause, "power_fence");
  EXPECT_EQ(phase(0, detection).duration(), 8s);
  EXPECT_EQ(phase(0, fence).duration(), 13s);
  EXPECT_EQ(phase(0, lock_recovery).duration(), 2s);
}

TEST_F(CaseIncidents, InterruptedGfs2ReplayKeepsItsOwner) {
  const auto gfs2 = [&](int second, int node, int journal, const char* text) {
    logs(second, node, fmt::format("gfs2: fsid=lab:volume0.{}: jid={}: {}", node - 1, journal, text));
  };
  kill(10, 3);
  gfs2(20, 2, 2, "Replaying journal...0x1 to 0x9");
  kill(21, 2);
  gfs2(30, 1, 1, "Replaying journal...0x1 to 0x9");
  gfs2(31, 1, 1, "Journal replayed in 1000ms");
  gfs2(31, 1, 2, "Replaying journal...0x1 to 0x9");
  gfs2(33, 1, 2, "Journal replayed in 2000ms");
  EXPECT_EQ(phase(0, journal_replay).end, 33s);
  EXPECT_EQ(phase(1, journal_replay).end, 31s);
}

TEST_F(CaseIncidents, FirstOperationHasWaitedForTheRecovery) {
  const auto command = [&](int second, const char* text, int ms, int status) {
    add(second, 1, event_type::kSshCommand, {{"command", text}, {"ms", ms}, {"status", status}});
  };
  kill(10, 2);
  sees(70, 1, 2, "down");
  command(70, "cat /mnt/own", 100, 0);
  replay(70, 1, "Begin", 2);
  command(71, "sleep 60; ls /mnt", 60000, 0);
  command(71, "cat /mnt/failed", 60000, 1);
  replay(72, 1, "End", 2);
  command(73, "cat /mnt/file", 60000, 0);
  EXPECT_EQ(phase(0, first_operation).duration(), 63s);
  EXPECT_EQ(phase(0, first_operation).evidence, "node1: cat /mnt/file");
}

TEST_F(CaseIncidents, SurvivorStaysOneWhenTheNodeReturnsAtOnce) {
  add(10, 1, event_type::kPowerCut, {{"name", "reset"}});
  powers_off(10, 1);
  add(13, 1, event_type::kPowerOn);
  evicts(16, 2, 1);
  sees(17, 1, 2, "up");
  sees(17, 2, 1, "up");
  recovers(19, 20, 2, 1);
  replay(30, 2, "Begin", 1);
  replay(31, 2, "End", 1);
  EXPECT_EQ(incidents().at(0).fault_name, "reset");
  EXPECT_EQ(spans(0), "detection 6, lock_recovery 4, journal_replay 11");
  EXPECT_EQ(FailoverSpans(incidents().at(0)).total(), 21s);
}

TEST_F(CaseIncidents, CleanLeaveIsNoFailover) {
  logs(9, 3, "ocfs2: Unmounting device (8,0) on (node 3)");
  kill(10, 3);
  sees(11, 1, 3, "down");
  EXPECT_EQ(spans(0), "");
  EXPECT_THAT(phase(0, detection).absence_reason, HasSubstr("had unmounted"));
}

TEST_F(CaseIncidents, NodeWithAnotherMountedVolumeHasNotLeft) {
  logs(9, 3, "ocfs2: Unmounting device (8,16) on (node 3)");
  kill(10, 3);
  evicts(70, 1, 3);
  recovers(71, 72, 1, 3);
  EXPECT_EQ(spans(0), "detection 60, lock_recovery 2");
}

TEST_F(CaseIncidents, SecondDeathProlongsTheFirstRecovery) {
  kill(10, 3);
  kill(50, 2);
  evicts(70, 1, 3);
  begins_recovery(71, 1, 3);
  evicts(110, 1, 2);
  logs(111, 1, "o2dlm: End recovery on domain D");
  recovers(111, 112, 1, 2);
  EXPECT_EQ(spans(0), "detection 60, lock_recovery 41");
  EXPECT_EQ(spans(1), "detection 60, lock_recovery 2");
}

TEST_F(CaseIncidents, PanicAfterADiskErrorIsAFence) {
  add(5, 2, event_type::kDiskFaultOn, {{"fault", "delay"}});
  add(10, 2, event_type::kDiskFaultOn, {{"fault", "eio"}});
  dies(15, 2, "panic");
  add(20, 3, event_type::kSysrqCrash);
  dies(21, 3, "panic");
  evicts(75, 1, 2);
  evicts(81, 1, 3);
  recovers(81, 82, 1, 2);
  recovers(82, 83, 1, 3);
  EXPECT_EQ(incidents().at(0).fault_name, "disk-fail");
  EXPECT_EQ(spans(0), "fence 5, detection 60, lock_recovery 7");
  EXPECT_EQ(incidents().at(1).fault_name, "panic");
  EXPECT_EQ(spans(1), "detection 61, lock_recovery 2");
}

TEST_F(CaseIncidents, RecoveryHasNoEndOnlyIfItHadTime) {
  kill(10, 2);
  evicts(70, 1, 2);
  powers_off(72, 1);
  add(200, 0, event_type::kCaseEnded);
  EXPECT_EQ(spans(0), "detection 60, lock_recovery no end");
  EXPECT_TRUE(incidents().at(0).was_cut_short);
  events_.resize(events_.size() - 3);
  powers_off(200, 1);
  EXPECT_THAT(phase(0, lock_recovery).absence_reason, HasSubstr("no lock recovery began"));
  EXPECT_FALSE(incidents().at(0).was_cut_short);
}

TEST_F(CaseIncidents, StoredIncidentMayLackAPhase) {
  kill(10, 2);
  evicts(70, 1, 2);
  nlohmann::json stored = incidents().at(0);
  stored["phases"].erase("lock_recovery");
  stored.erase("fault_name");
  const auto read = stored.get<Incident>();
  EXPECT_EQ(read.phase(detection).duration(), 60s);
  EXPECT_THAT(read.phase(lock_recovery).absence_reason, HasSubstr("lacks this phase"));
  EXPECT_EQ(read.fault_title(), "(power cut)");
}

}  // namespace case_incidents_test
}  // namespace o2lab

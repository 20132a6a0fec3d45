// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/silence_audit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "judge/heartbeat_record.h"

namespace o2lab {
namespace silence_audit_test {

using Outcome = AuditResult::Outcome;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr HeartbeatRegion kRegion{1 << 20, 512, 255};
constexpr uint64_t kGeneration = 0x1122334455667788;

TimePoint at(double seconds) {
  return from_ns(1'000'000'000'000 + static_cast<int64_t>(seconds * 1e9));
}

void put(std::vector<std::byte>& block, size_t offset, uint64_t value, size_t bytes) {
  for (size_t i = 0; i < bytes; ++i) block[offset + i] = std::byte(value >> (8 * i) & 0xff);
}

/// Two nodes with a dead threshold of 4 samples: node 1 reads the heartbeat that node 2 writes.
class Lab {
 public:
  Lab() { event(0, 1, "lab", "power_on"); }
  Lab& beat(int node, double t, uint64_t sequence, uint64_t generation = kGeneration) {
    DiskRequest request;
    request.kind = DiskRequest::Kind::write;
    request.offset = kRegion.start_byte + static_cast<uint64_t>(node) * 512;
    request.length = 512;
    request.at = at(t);
    request.finished = at(t + 0.001);
    request.content.resize(512);
    put(request.content, 0, sequence, 8);
    put(request.content, 8, static_cast<uint64_t>(node), 1);
    put(request.content, 16, generation, 8);
    put(request.content, 24, 8000, 4);
    put(request.content, 12, heartbeat_checksum(request.content), 4);
    record[{node, 0}].push_back(request);
    return *this;
  }
  /// Node 2 writes a heartbeat every period, and node 1 reads half a second later.
  Lab& beats(double from, double to) {
    for (double t = from; t <= to; t += 2) beat(2, t, 1000 + static_cast<uint64_t>(t));
    return *this;
  }
  Lab& reads_block(double from, double to) {
    for (double t = from; t <= to; t += 2) {
      DiskRequest request;
      request.offset = kRegion.start_byte + 512;
      request.length = 1024;
      request.at = at(t);
      request.finished = at(t + 0.001);
      record[{1, 0}].push_back(request);
    }
    return *this;
  }
  Lab& down(double t, int observer = 1, int node = 2) {
    return event(t, observer, "trace", "o2hb_node_event",
                 {{"class", "region"},
                  {"event", "down"},
                  {"node", std::to_string(node)},
                  {"region", "A"},
                  {"error_ns", 1'000'000}});
  }
  Lab& event(double t, int node, const char* source, const char* kind,
             nlohmann::json fields = nlohmann::json::object()) {
    events.push_back({at(t), node, source, kind, std::move(fields), 0});
    return *this;
  }
  AuditResult audit() const { return audit_down_nodes_stopped_heartbeating(events, record, regions); }
  std::map<int, HeartbeatRegion> regions = {{0, kRegion}};
  std::vector<Event> events;
  DiskRecord record;
};

TEST(SilenceAudit, AcceptsDownOfADeadNode) {
  const AuditResult result =
      Lab().beats(2, 10).reads_block(2.5, 19).event(11, 2, "lab", "gone").down(18.502).audit();
  EXPECT_THAT(result.findings, IsEmpty());
  EXPECT_EQ(result.outcome, Outcome::pass);
  EXPECT_EQ(result.looked_at, "1 down events in 1 regions");
}

TEST(SilenceAudit, FindsDownOfARunningNode) {
  EXPECT_THAT(
      Lab().beats(2, 30).reads_block(2.5, 31).down(20.502).audit().findings,
      ElementsAre(
          "node1 declared node2 down in region A at 20.502 s into the case, too early: its last heartbeat had reached the disk 0.501 s before, and 5.998 s are allowed"));
  EXPECT_THAT(
      Lab().beats(2, 10).reads_block(2.5, 15).event(11, 2, "lab", "gone").down(14.502).audit().findings,
      ElementsAre(HasSubstr("its last heartbeat had reached the disk 4.501 s before")))
      << "the node is dead, but this was not yet certain";
}

TEST(SilenceAudit, DoesNotJudgeAnEarlyDownIfTheLastHeartbeatWasDropped) {
  const auto outcome = [](int node, double until, const nlohmann::json& changes = nlohmann::json::object()) {
    nlohmann::json rule = {{"fault", "drop"}, {"disk", "shared0"}, {"number", 1}, {"outside", false}};
    rule.update(changes);
    Lab lab;
    lab.beats(2, 30).reads_block(2.5, 31).event(3, node, "disk", "disk_fault_on", rule);
    return lab.event(until, node, "disk", "disk_fault_off", rule).down(20.502).audit().outcome;
  };
  EXPECT_EQ(outcome(2, 25), Outcome::skip);
  EXPECT_EQ(outcome(2, 19), Outcome::fail) << "the last heartbeat has reached the disk";
  EXPECT_EQ(outcome(1, 25), Outcome::fail);
  EXPECT_EQ(outcome(2, 25, {{"outside", true}}), Outcome::fail);
  EXPECT_EQ(outcome(2, 25, {{"disk", "shared1"}}), Outcome::fail);
  EXPECT_EQ(outcome(2, 25, {{"fault", "delay"}}), Outcome::fail);
}

TEST(SilenceAudit, FindsLateDown) {
  const auto down_at = [](double t) {
    return Lab().beats(2, 10).reads_block(2.5, 40).event(11, 2, "lab", "gone").down(t).audit().findings;
  };
  EXPECT_THAT(down_at(20.502), IsEmpty()) << "the sixth read since its last heartbeat";
  EXPECT_THAT(
      down_at(22.502),
      ElementsAre(
          "node1 declared node2 down in region A at 22.502 s into the case, too late: its last heartbeat had reached the disk 12.501 s before, and since then it had read the block 7 times, where 6 are enough"));
}

TEST(SilenceAudit, AcceptsObserverThatReadsRarely) {
  Lab lab;
  lab.beats(2, 10).event(11, 2, "lab", "gone");
  for (const double t : {10.5, 18.0, 18.4, 26.0, 34.0, 42.0}) lab.reads_block(t, t);
  EXPECT_THAT(lab.down(42.002).audit().findings, IsEmpty());
}

TEST(SilenceAudit, IgnoresBeatsAfterTheLastRead) {
  EXPECT_THAT(Lab()
                  .beats(2, 10)
                  .reads_block(2.5, 18.6)
                  .event(11, 2, "fault", "node_paused")
                  .beat(2, 18.55, 1018)
                  .down(18.6)
                  .audit()
                  .findings,
              IsEmpty());
}

TEST(SilenceAudit, RepeatedSequenceNumberIsNotAHeartbeat) {
  EXPECT_THAT(Lab()
                  .beats(2, 10)
                  .beat(2, 12, 1010)
                  .beat(2, 14, 1010)
                  .reads_block(2.5, 19)
                  .event(11, 2, "fault", "clock_step")
                  .down(18.502)
                  .audit()
                  .findings,
              IsEmpty());
}

TEST(SilenceAudit, AcceptsLeaveAndNewGeneration) {
  EXPECT_THAT(Lab().beats(2, 10).beat(2, 10.2, 1010, 0).reads_block(2.5, 13).down(10.502).audit().findings,
              IsEmpty());
  EXPECT_THAT(Lab().beats(2, 10).beat(2, 11, 1011, 99).reads_block(2.5, 13).down(12.502).audit().findings,
              IsEmpty());
  EXPECT_THAT(Lab()
                  .beats(2, 4)
                  .beat(2, 6, 1006, 99)
                  .beat(2, 8, 1008, 99)
                  .beat(2, 10, 1010, 99)
                  .reads_block(2.5, 13)
                  .down(10.502)
                  .audit()
                  .findings,
              ElementsAre(HasSubstr("node1 declared node2 down")))
      << "the new generation was already seen two reads before";
}

TEST(SilenceAudit, AcceptsDownsOfALeavingObserver) {
  EXPECT_THAT(Lab().beats(2, 30).reads_block(2.5, 12).beat(1, 12.6, 1012, 0).down(12.55).audit().findings,
              IsEmpty());
  EXPECT_THAT(Lab().beats(2, 30).reads_block(2.5, 12).down(12.55).down(12.56, 1, 1).audit().findings,
              IsEmpty());
}

TEST(SilenceAudit, FindsSilenceWithoutAFault) {
  Lab lab;
  lab.beats(2, 10).reads_block(2.5, 19).down(18.502);
  EXPECT_THAT(
      lab.audit().findings,
      ElementsAre(AllOf(HasSubstr("node2 wrote no heartbeat for 8.499 s although no fault was in force"),
                        HasSubstr("until node1 declared it down"))));
  lab.event(9, 3, "disk", "disk_hang");
  EXPECT_THAT(lab.audit().findings, testing::SizeIs(1)) << "a fault of another node does not explain it";
  lab.event(9, 2, "disk", "disk_hang");
  EXPECT_THAT(lab.audit().findings, IsEmpty());
}

TEST(SilenceAudit, CountsEventsThatCannotBeJudged) {
  Lab restored;
  restored.beats(2, 30).reads_block(2.5, 31).down(20.502);
  restored.events.back().fields.erase("error_ns");
  EXPECT_EQ(restored.audit().outcome, Outcome::skip);
  EXPECT_EQ(restored.audit().looked_at, "0 down events in 1 regions; 1 could not be judged");
  Lab stepped;
  stepped.beats(2, 30).reads_block(2.5, 31).event(3, 1, "fault", "clock_step").down(20.502);
  EXPECT_EQ(stepped.audit().outcome, Outcome::skip);
}

/// Node 2 writes its last heartbeat at 10 s, so its write timeout is due at 16 s and its dead time ends at 18
/// s.
class LateFenceAudit : public testing::Test {
 protected:
  LateFenceAudit() { lab_.beats(2, 10).event(11, 2, event_source::kDisk, "disk_fault_on"); }
  void add(double t, int node, EventType type, nlohmann::json fields = nlohmann::json::object()) {
    lab_.event(t, node, type.source, type.kind, std::move(fields));
  }
  void line(double t, int node, const std::string& text) {
    add(t, node, event_type::kConsoleLine, {{"text", text}});
  }
  void evict(double t, int node = 2) {
    line(t, 1, "o2cb: o2dlm has evicted node " + std::to_string(node) + " from domain A");
  }
  /// Returns the findings if node 2 logs its write timeout at `t`, and then dies.
  std::vector<std::string> findings(double t = 22.01, int elapsed_ms = 12000,
                                    const char* cause = "disk_timeout") {
    const Lab before = lab_;
    line(t, 2,
         "Heartbeat write timeout to device " + device_ + " after " + std::to_string(elapsed_ms) +
             " milliseconds");
    add(t + 0.1, 2, event_type::kNodeDied, {{"cause", cause}});
    std::ranges::stable_sort(lab_.events, {}, &Event::at);
    return std::exchange(lab_, before).audit().findings;
  }
  Lab lab_;
  std::string device_ = "sda";
};

TEST_F(LateFenceAudit, FindsFenceAfterEvictionOnce) {
  evict(19);
  evict(20);
  EXPECT_THAT(
      findings(),
      ElementsAre(
          "node2 fenced itself 3.001 s after node1 had evicted it: its write timeout of 6 s fired after 12.000 s"));
  EXPECT_THAT(findings(22.01, 12000, "quorum"), IsEmpty()) << "the timeout of one region was not fatal";
}

TEST_F(LateFenceAudit, AcceptsFenceBeforeEviction) {
  evict(19);
  EXPECT_THAT(findings(18.51, 8500), IsEmpty());
  EXPECT_THAT(findings(22.01, 8500), IsEmpty()) << "only the console line was late";
}

TEST_F(LateFenceAudit, NeedsAnEvictionOfThatNode) {
  lab_.reads_block(2.5, 19).down(18.502);
  evict(19, 21);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(LateFenceAudit, IgnoresEvictionWithinTheDeadTime) {
  evict(17.9);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(LateFenceAudit, IgnoresNodeThatKeptWriting) {
  evict(19);
  lab_.beats(12, 20);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(LateFenceAudit, JudgesOnlyTheRegionOfTheNamedDevice) {
  evict(19);
  device_ = "dm-0";
  EXPECT_EQ(findings().size(), 1u) << "there is only one region";
  lab_.regions[1] = kRegion;
  lab_.record[{2, 1}] = lab_.record.at({2, 0});
  lab_.beats(12, 20);
  EXPECT_THAT(findings(), IsEmpty()) << "the region is unknown";
  device_ = "sda";
  EXPECT_THAT(findings(), IsEmpty()) << "only the other region was silent";
  device_ = "sdb";
  EXPECT_EQ(findings().size(), 1u);
}

TEST_F(LateFenceAudit, IgnoresExtendedTimeout) {
  evict(19);
  for (const char* text : {"o2hb: all nodes hb write hung, maybe region A (sda) is down.",
                           "o2hb: negotiate timeout approved by master node on region A (sda)."}) {
    line(15, 2, text);
    EXPECT_THAT(findings(), IsEmpty()) << text;
    lab_.events.back().at = at(9);
    EXPECT_EQ(findings().size(), 1u) << "a later heartbeat has armed the timeout again";
  }
}

TEST_F(LateFenceAudit, IgnoresNodeThatWasPausedDuringTheTimeout) {
  evict(19);
  add(3, 2, event_type::kNodePaused);
  add(4, 2, event_type::kNodeResumed);
  add(12, 3, event_type::kNodePaused);
  add(12, 0, event_type::kNetworkFault);
  lab_.beats(40, 44);  // the next boot
  EXPECT_EQ(findings().size(), 1u);
  add(12, 2, event_type::kNodePaused);
  add(22, 2, event_type::kNodeResumed);
  EXPECT_THAT(findings(), IsEmpty());
}

}  // namespace silence_audit_test
}  // namespace o2lab

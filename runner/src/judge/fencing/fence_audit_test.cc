// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/fence_audit.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace fence_audit_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

TimePoint at(double seconds) {
  return from_ns(1'000'000'000'000 + static_cast<int64_t>(seconds * 1e9));
}

/// Builds a timeline from the events that the recorders write.
class Timeline {
 public:
  Timeline& on(int node, double t) { return add(t, node, "lab", "power_on"); }
  Timeline& gone(int node, double t) { return add(t, node, "lab", "gone"); }
  Timeline& sees(int observer, int node, const char* what, double t) {
    return add(t, observer, "trace", "o2hb_node_event",
               {{"class", "global"}, {"event", what}, {"node", std::to_string(node)}});
  }
  Timeline& replay(int survivor, int dead, double begin, double end, int minor = 0, int major = 8) {
    const auto text = [&](const char* what) {
      return fmt::format("[   12.345678] ocfs2: {} replay journal (node {}, slot 1) on device ({},{})", what,
                         dead, major, minor);
    };
    add(begin, survivor, "console", "line", {{"text", text("Begin")}});
    if (end > 0) add(end, survivor, "console", "line", {{"text", text("End")}});
    return *this;
  }
  Timeline& evicts(int survivor, int dead, double t) {
    return add(t, 0, "lab", "volume", {{"volume", 0}, {"region", "AB"}})
        .add(t, survivor, "console", "line",
             {{"text", fmt::format("[   12.345678] dlm: AB: remove member {}", dead)}});
  }
  Timeline& unlinks(int observer, int node, double t, const char* region = "AB", const char* what = "down") {
    return add(t, observer, "trace", "o2hb_node_event",
               {{"class", "region"}, {"event", what}, {"node", std::to_string(node)}, {"region", region}});
  }
  Timeline& links(int observer, int node, double t) { return unlinks(observer, node, t, "AB", "up"); }
  Timeline& receives_eviction_message(int node, int sender, double t) {
    add(0, 0, "lab", "volume", {{"volume", 0}, {"region", "AB"}});
    return add(
        t, node, "console", "line",
        {{"text",
          fmt::format(
              "[   12.345678] o2hb: Own node's link removed from region AB, which is in use, on node {}",
              sender)}});
  }
  Timeline& mounts(int node, double t, bool on = true) {
    return add(t, node, "console", "line",
               {{"text", fmt::format("[   12.345678] ocfs2: {} device (8,0) on (node {}, slot 1)",
                                     on ? "Mounting" : "Unmounting", node)}});
  }
  Timeline& has_volume(int node, int volume, const char* device) {
    return add(1, node, "trace", "tracing_mark_write",
               {{"volume_device", device}, {"volume", std::to_string(volume)}});
  }
  std::vector<Event> events;

 private:
  Timeline& add(double t, int node, const char* source, const char* kind, nlohmann::json fields = {}) {
    events.push_back({at(t), node, source, kind, std::move(fields), 0});
    return *this;
  }
};

DiskRequest write(double asked, double reached, uint64_t offset = 1 << 20) {
  DiskRequest request;
  request.kind = DiskRequest::Kind::write;
  request.offset = offset;
  request.length = 4096;
  request.at = at(asked);
  request.finished = at(reached);
  return request;
}

AuditResult audit(const Timeline& timeline, const std::vector<DiskRequest>& of_node3, int volume = 0) {
  return audit_writes_after_fence(timeline.events, {{{3, volume}, of_node3}}, {});
}

Timeline booted() {
  return std::move(Timeline().on(1, 0).on(2, 0).on(3, 0));
}

TEST(FenceAudit, AcceptsWritesBeforeTheRecovery) {
  const auto timeline = booted().gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 20);
  const AuditResult result = audit(timeline, {write(5, 5.01), write(9.9, 17.9)});
  EXPECT_EQ(result.outcome, AuditResult::Outcome::pass);
  EXPECT_EQ(result.looked_at, "2 writes of 1 disk paths, 1 recoveries");
}

TEST(FenceAudit, FindsWriteReleasedAfterTheRecovery) {
  const auto timeline = booted().gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 20);
  const AuditResult result = audit(timeline, {write(5, 5.01), write(9.5, 25)});
  EXPECT_EQ(result.outcome, AuditResult::Outcome::fail);
  EXPECT_THAT(
      result.findings,
      ElementsAre(
          "node3 wrote to shared0 after node1 had begun to recover it: 1 writes, 0 of them heartbeat blocks; the first reached the disk 7.00 s later, 4096 bytes at byte 1048576, requested 8.50 s before that"));
  EXPECT_THAT(result.wrong_since, ElementsAre(at(25)));
}

TEST(FenceAudit, TellsDeviceMapperVolumesApart) {
  auto timeline = booted().has_volume(1, 0, "254:0").has_volume(1, 1, "254:1");
  timeline.gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 20, 1, 254);
  EXPECT_THAT(audit(timeline, {write(9.5, 25)}, 1).findings,
              ElementsAre(testing::StartsWith("node3 wrote to shared1")));
  EXPECT_EQ(audit(timeline, {write(9.5, 25)}, 0).outcome, AuditResult::Outcome::pass);
}

TEST(FenceAudit, ReplayOnAnUnknownDeviceIsNotJudged) {
  const auto timeline = booted().gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 20, 1, 254);
  const AuditResult result = audit(timeline, {write(9.5, 25)});
  EXPECT_EQ(result.outcome, AuditResult::Outcome::skip);
  EXPECT_THAT(result.missing_evidence, testing::HasSubstr("not a volume of the lab"));
}

TEST(FenceAudit, RecoveryByANodeThatLeftCleanlyBeginsWhenItRejoins) {
  auto timeline = booted().sees(1, 1, "down", 4).sees(1, 3, "down", 4.1);
  timeline.gone(3, 10).sees(1, 1, "up", 18).replay(1, 3, 19, 20);
  EXPECT_THAT(audit(timeline, {write(9, 9.01)}).findings, IsEmpty());
  EXPECT_THAT(audit(timeline, {write(9, 18.5)}).findings, SizeIs(1));
}

TEST(FenceAudit, DlmEvictionDoesNotHideALaterReplayOfALiveNode) {
  auto timeline = booted().gone(3, 10).evicts(1, 3, 18).replay(1, 3, 19, 20).on(3, 30).mounts(3, 40);
  EXPECT_THAT(audit(timeline, {write(55, 55.1)}).findings, IsEmpty());
  EXPECT_THAT(audit(timeline.replay(1, 3, 50, 51), {write(55, 55.1)}).findings, SizeIs(1));
}

TEST(FenceAudit, IgnoresWritesThatNeverReachedTheDisk) {
  const auto timeline = booted().gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 20);
  DiskRequest failed = write(9.5, 25);
  failed.error = "EIO";
  DiskRequest hung = write(9.5, 0);
  hung.finished.reset();
  DiskRequest read = write(24, 25);
  read.kind = DiskRequest::Kind::read;
  EXPECT_THAT(audit(timeline, {failed, hung, read}).findings, IsEmpty());
}

TEST(FenceAudit, FindsWritesOfANodeRecoveredWhileRunning) {
  const auto timeline = booted().sees(1, 3, "down", 18).replay(1, 3, 19, 20);
  HeartbeatRegion region{.start_byte = 0, .block_bytes = 512, .blocks = 255};
  DiskRequest beat = write(18.5, 18.51, 3 * 512);
  beat.length = 512;
  const AuditResult result =
      audit_writes_after_fence(timeline.events, {{{3, 0}, {beat, write(30, 30)}}}, {{0, region}});
  EXPECT_THAT(
      result.findings,
      ElementsAre(HasSubstr(
          "2 writes, 1 of them heartbeat blocks; the first reached the disk 510 ms later, 512 bytes at byte 1536, requested 500 ms after that")));
}

TEST(FenceAudit, RecoveryOfAnEvictedNodeBeginsAfterTheGracePeriod) {
  auto timeline = booted().unlinks(1, 3, 18).sees(1, 3, "down", 18).receives_eviction_message(3, 1, 18.2);
  timeline.gone(3, 18.3).replay(1, 3, 19, 20);
  EXPECT_THAT(audit(timeline, {write(18.004, 18.005), write(18.1, 18.49)}).findings, IsEmpty());
  EXPECT_THAT(audit(timeline, {write(18.1, 18.51)}).findings, SizeIs(1));
}

TEST(FenceAudit, GracePeriodEndsAtTheReplay) {
  auto timeline = booted().unlinks(1, 3, 18).sees(1, 3, "down", 18).receives_eviction_message(3, 1, 18.1);
  timeline.replay(1, 3, 18.2, 20);
  EXPECT_THAT(audit(timeline, {write(18.05, 18.21)}).findings, SizeIs(1));
}

TEST(FenceAudit, GracePeriodEndsWhenAnotherSurvivorRemovesItsLink) {
  auto timeline = booted().unlinks(1, 3, 18).sees(1, 3, "down", 18).unlinks(2, 3, 18.1);
  timeline.receives_eviction_message(3, 1, 18.2).links(2, 3, 18.3).replay(1, 3, 19, 20);
  EXPECT_THAT(audit(timeline, {write(18.05, 18.06)}).findings, IsEmpty());
  EXPECT_THAT(audit(timeline, {write(18.05, 18.15)}).findings, SizeIs(1));
}

TEST(FenceAudit, GracePeriodBeginsWithTheLinkOfTheRegionInTheMessage) {
  auto timeline = booted().unlinks(1, 3, 18).unlinks(1, 3, 18.5, "CD").sees(1, 3, "down", 18.5);
  timeline.receives_eviction_message(3, 1, 18.7).replay(1, 3, 19, 20);
  EXPECT_THAT(audit(timeline, {write(18.6, 18.61)}).findings, SizeIs(1));
}

TEST(FenceAudit, GracePeriodCoversOnlyTheVolumeInTheMessage) {
  auto timeline = booted().has_volume(1, 1, "8:16").unlinks(1, 3, 18).sees(1, 3, "down", 18);
  timeline.receives_eviction_message(3, 1, 18.2).replay(1, 3, 19, 20, 16);
  EXPECT_THAT(audit(timeline, {write(18.1, 18.11)}, 1).findings, SizeIs(1));
}

TEST(FenceAudit, GracePeriodNeedsTheEvictionMessageOfThisRecovery) {
  const auto findings_with_message = [](int node, int sender, double t) {
    auto timeline =
        booted().unlinks(1, 3, 18).sees(1, 3, "down", 18).receives_eviction_message(node, sender, t);
    return audit(timeline.replay(1, 3, 19, 20), {write(18.004, 18.005)}).findings;
  };
  EXPECT_THAT(findings_with_message(2, 1, 18.1), SizeIs(1));
  EXPECT_THAT(findings_with_message(3, 2, 18.1), SizeIs(1));
  EXPECT_THAT(findings_with_message(3, 11, 18.1), SizeIs(1));
  EXPECT_THAT(findings_with_message(3, 1, 17), SizeIs(1));
  EXPECT_THAT(findings_with_message(3, 1, 21), SizeIs(1));
}

TEST(FenceAudit, AcceptsWritesOfTheNextIncarnation) {
  const auto timeline =
      booted().gone(3, 10).on(3, 11).sees(1, 3, "down", 14).replay(1, 3, 15, 16).sees(1, 3, "up", 20);
  EXPECT_THAT(audit(timeline, {write(5, 5), write(13, 13), write(17, 17), write(30, 30)}).findings,
              IsEmpty());
  EXPECT_THAT(audit(timeline, {write(9, 15)}).findings, SizeIs(1));
}

TEST(FenceAudit, IncarnationThatUnmountedNeedsNoRecovery) {
  auto timeline = booted().mounts(3, 1).mounts(3, 8, false).gone(3, 10).on(3, 12).mounts(3, 15);
  timeline.sees(1, 3, "down", 28).replay(1, 3, 29, 30);
  EXPECT_THAT(audit(timeline, {write(5, 5), write(27, 27)}).findings, IsEmpty());
  EXPECT_THAT(audit(timeline, {write(5, 5), write(35, 35)}).findings, SizeIs(1))
      << "the node is still running and writing";
}

TEST(FenceAudit, EachDeathHasItsOwnRecovery) {
  auto timeline = booted().gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 20);
  timeline.on(3, 22).sees(1, 3, "up", 26).gone(3, 40).sees(1, 3, "down", 48).replay(1, 3, 49, 50);
  EXPECT_THAT(audit(timeline, {write(5, 5), write(30, 30), write(39, 47)}).findings, IsEmpty());
  EXPECT_THAT(audit(timeline, {write(39, 60)}).findings, SizeIs(1));
}

TEST(FenceAudit, LateTraceEventDoesNotDateARecovery) {
  auto timeline = booted().gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 20);
  // The second "down" is recorded only after the replay that it triggered.
  timeline.on(3, 22).sees(1, 3, "up", 26).gone(3, 40).replay(1, 3, 49, 51).sees(1, 3, "down", 50);
  const std::vector<Recovery> recoveries = find_node_recoveries(timeline.events);
  ASSERT_THAT(recoveries, SizeIs(2));
  EXPECT_EQ(recoveries[1].started_at, at(49));
  EXPECT_EQ(recoveries[1].dead_node_boot_number, 2);
}

TEST(FenceAudit, RepeatedReplayBelongsToTheSameDeath) {
  // Node 1 dies during its replay. Node 3 is back by then, and node 2 replays the journal that node 3 had
  // left.
  auto timeline = booted().gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 0).gone(1, 19.5).on(3, 20);
  timeline.sees(2, 3, "down", 18).replay(2, 3, 30, 31);
  EXPECT_THAT(audit(timeline, {write(5, 5), write(25, 25), write(35, 35)}).findings, IsEmpty());
}

TEST(FenceAudit, DistinguishesVolumesByDevice) {
  const auto timeline = booted().gone(3, 10).sees(1, 3, "down", 18).replay(1, 3, 19, 20, 16);
  EXPECT_THAT(audit(timeline, {write(9, 25)}, 0).findings, IsEmpty());
  EXPECT_THAT(audit(timeline, {write(9, 25)}, 1).findings, SizeIs(1));
}

TEST(FenceAudit, UsesTheReplayIfThereAreNoTraceEvents) {
  const auto timeline = booted().gone(3, 10).replay(1, 3, 19, 20);
  EXPECT_THAT(audit(timeline, {write(9, 18)}).findings, IsEmpty());
  EXPECT_THAT(audit(timeline, {write(9, 19.5)}).findings, SizeIs(1));
}

TEST(FenceAudit, ReplayOfTheOwnJournalIsNotARecovery) {
  EXPECT_THAT(find_node_recoveries(booted().replay(3, 3, 19, 20).events), IsEmpty());
}

TEST(FenceAudit, SubtractsTheErrorOfTheSurvivorsClock) {
  Timeline timeline = booted();
  timeline.sees(1, 3, "down", 20).replay(1, 3, 21, 22);
  EXPECT_THAT(audit(timeline, {write(19, 19.95)}).findings, IsEmpty());
  for (Event& event : timeline.events)
    if (event.kind == "o2hb_node_event") event.fields["error_ns"] = 100'000'000;
  EXPECT_THAT(audit(timeline, {write(19, 19.95)}).findings, SizeIs(1));
}

}  // namespace fence_audit_test
}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fence_order_audit.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace fence_order_audit_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TimePoint at(double seconds) {
  return from_ns(1'000'000'000'000 + static_cast<int64_t>(seconds * 1e9));
}

/// A timeline on the host's clock, with a guest clock error of 1 ms.
class Timeline {
 public:
  Timeline() {
    for (const int node : {1, 2, 3}) on(node, node * 0.1);
  }
  Timeline& on(int node, double t) { return add(t, node, "lab", "power_on", {}); }
  Timeline& gone(int node, double t) { return add(t, node, "lab", "gone", {}); }
  Timeline& switched(int node, const char* action, const char* answer, double t) {
    return add(t, node, "power", "done", {{"action", action}, {"answer", answer}, {"by", 1}});
  }
  Timeline& down(int observer, int node, double t) { return receives_event(observer, node, "down", t); }
  Timeline& up(int observer, int node, double t) { return receives_event(observer, node, "up", t); }
  /// Adds a down event in one of several regions.
  Timeline& down_in_region(int observer, int node, double t, const char* region = "A") {
    receives_event(observer, node, "down", t, "region");
    events.back().fields["region"] = region;
    return *this;
  }
  Timeline& up_in_region(int observer, int node, double t, const char* region) {
    down_in_region(observer, node, t, region).events.back().fields["event"] = "up";
    return *this;
  }
  Timeline& replay(int survivor, int dead, double t) { return logs_replay("Begin", survivor, dead, t); }
  Timeline& replayed(int survivor, int dead, double t) { return logs_replay("End", survivor, dead, t); }
  Timeline& clockless() {
    for (Event& event : events) event.fields.erase("error_ns");
    return *this;
  }
  /// An sbd message that takes effect at `t`.
  Timeline& pill_takes_effect(int node, double t, bool kills = true) {
    return add(t, node, "sbd", "counts", {{"kills", kills}});
  }
  std::vector<std::string> findings() const { return audit_fence_order(events).findings; }
  Timeline& add(double t, int node, const char* source, const char* kind, nlohmann::json fields) {
    if (fields.is_null()) fields = nlohmann::json::object();
    events.push_back({at(t), node, source, kind, std::move(fields), 0});
    return *this;
  }
  std::vector<Event> events;

 private:
  Timeline& logs_replay(const char* what, int survivor, int dead, double t) {
    return add(
        t, survivor, "console", "line",
        {{"text", fmt::format("ocfs2: {} replay journal (node {}, slot 1) on device (8,0)", what, dead)}});
  }
  Timeline& receives_event(int observer, int node, const char* what, double t, const char* where = "global") {
    return add(t, observer, "trace", "o2hb_node_event",
               {{"class", where}, {"event", what}, {"node", std::to_string(node)}, {"error_ns", 1'000'000}});
  }
};

TEST(FenceOrderAudit, AcceptsFenceThenDownThenReplay) {
  Timeline timeline;
  timeline.gone(3, 10).switched(3, "off", "ok", 12).down(1, 3, 12.01).down(2, 3, 13).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(), IsEmpty());
  EXPECT_EQ(audit_fence_order(timeline.events).looked_at, "1 deaths, declared 2 times");
}

TEST(FenceOrderAudit, DeathWithoutAFenceIsAFinding) {
  Timeline timeline;
  timeline.gone(3, 10).down(1, 3, 12).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(),
              ElementsAre("node1 declared node3 dead and nobody had confirmed its fence"));
}

TEST(FenceOrderAudit, FindsDownBeforeTheFence) {
  Timeline timeline;
  timeline.gone(3, 10).down(2, 3, 11.5).switched(3, "off", "ok", 12).down(1, 3, 13).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(),
              ElementsAre("node2 declared node3 dead 0.500 s before its fence was confirmed"));
}

TEST(FenceOrderAudit, NodeThatLeavesCleanlyDeclaresNobodyDead) {
  Timeline timeline;
  timeline.down_in_region(2, 2, 5).down(2, 2, 5).down_in_region(2, 3, 6).down(2, 3, 6);
  timeline.gone(3, 10).switched(3, "off", "ok", 12).down(1, 3, 13).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(), IsEmpty());
  Timeline other_region;
  other_region.down_in_region(2, 2, 5, "B").down_in_region(2, 3, 6).down(2, 3, 6);
  other_region.gone(3, 10).switched(3, "off", "ok", 12).down(1, 3, 13).replay(1, 3, 14);
  EXPECT_THAT(other_region.findings(), ElementsAre(HasSubstr("node2 declared node3 dead 6.000 s before")));
}

TEST(FenceOrderAudit, NodeThatRejoinsWithoutAPeerDeclaresThePeerDead) {
  for (const double back : {11, 13}) {
    Timeline timeline;
    timeline.down(1, 1, 5)
        .down(1, 3, 6)
        .gone(3, 10)
        .up(1, 1, back)
        .switched(3, "off", "ok", 12)
        .replay(1, 3, 14);
    const std::vector<std::string> early = {
        "node1 declared node3 dead 1.000 s before its fence was confirmed"};
    EXPECT_EQ(timeline.findings(), back < 12 ? early : std::vector<std::string>{});
  }
}

TEST(FenceOrderAudit, TwoRegionsMayComeBackInAnyOrder) {
  Timeline timeline;
  timeline.down_in_region(2, 2, 3, "A").down_in_region(2, 3, 3, "A");
  timeline.down_in_region(2, 2, 4, "B").down(2, 2, 4).down_in_region(2, 3, 4, "B").down(2, 3, 4);
  timeline.up_in_region(2, 3, 5, "A").up(2, 3, 5).up_in_region(2, 2, 6, "A").up(2, 2, 6);
  timeline.up_in_region(2, 2, 7, "B").up_in_region(2, 3, 8, "B");
  timeline.gone(3, 10).switched(3, "off", "ok", 12).down(1, 3, 13).down(2, 3, 13).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(), IsEmpty());
}

TEST(FenceOrderAudit, FailedFenceConfirmsNothing) {
  Timeline timeline;
  timeline.switched(3, "off", "failed: the switch refuses", 10).switched(3, "on", "ok", 10.5);
  timeline.down(1, 3, 12).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(), ElementsAre(HasSubstr("nobody had confirmed")));
}

TEST(FenceOrderAudit, RebootThatLeavesTheNodeOffIsAFence) {
  Timeline timeline;
  timeline.gone(3, 10).switched(3, "reboot", "off: the switch gives no power", 11).down(1, 3, 12);
  EXPECT_THAT(timeline.replay(1, 3, 14).findings(), IsEmpty());
}

TEST(FenceOrderAudit, FenceOfAnEarlierIncarnationConfirmsNothing) {
  Timeline timeline;
  timeline.gone(3, 10).switched(3, "off", "ok", 11).down(1, 3, 12).replay(1, 3, 13);
  timeline.on(3, 20).up(1, 3, 21).gone(3, 30).down(1, 3, 31);
  EXPECT_THAT(timeline.findings(), IsEmpty()) << "the second death has no replay yet";
  Timeline again;
  again.gone(3, 10).switched(3, "off", "ok", 11).down(1, 3, 12).replay(1, 3, 13);
  again.replayed(1, 3, 13.5).on(3, 20).up(1, 3, 21).gone(3, 30).down(1, 3, 31).replay(1, 3, 32);
  EXPECT_THAT(again.findings(), ElementsAre(HasSubstr("nobody had confirmed")));
  again.switched(3, "reboot", "ok", 30.5);
  EXPECT_THAT(again.findings(), IsEmpty());
}

TEST(FenceOrderAudit, FenceByRebootConfirmsTheEarlierIncarnation) {
  Timeline timeline;
  timeline.gone(3, 10).on(3, 11).switched(3, "reboot", "ok", 11.1).down(1, 3, 12).down(2, 3, 13);
  timeline.replay(1, 3, 14).replayed(1, 3, 15);
  EXPECT_THAT(timeline.findings(), IsEmpty());
  timeline.up(1, 3, 30).up(2, 3, 30).gone(3, 40).down(1, 3, 41).replay(1, 3, 42);
  EXPECT_THAT(timeline.findings(),
              ElementsAre("node1 declared node3 dead and nobody had confirmed its fence"))
      << "its second boot began before the first was declared dead";
  Timeline early;
  early.gone(3, 10).down(1, 3, 10.5).on(3, 11).switched(3, "reboot", "ok", 11.1).replay(1, 3, 14);
  EXPECT_THAT(early.findings(),
              ElementsAre("node1 declared node3 dead 0.600 s before its fence was confirmed"));
}

TEST(FenceOrderAudit, RegionsMayBeRecoveredOneByOne) {
  const auto findings = [](double first) {
    Timeline timeline;
    timeline.down_in_region(1, 3, 5).gone(3, 10);  // node 3 had left a third region cleanly
    timeline.switched(3, "off", "ok", 12).down_in_region(1, 3, first).replay(1, 3, 14);
    return timeline.down_in_region(1, 3, 15).down(1, 3, 15).replay(1, 3, 16).findings();
  };
  EXPECT_THAT(findings(13), IsEmpty());
  EXPECT_THAT(findings(11.5),
              ElementsAre("node1 declared node3 dead 0.500 s before its fence was confirmed"));
}

TEST(FenceOrderAudit, DownInAnotherVolumesRegionDoesNotCount) {
  const auto findings = [](const char* region) {
    Timeline timeline;
    timeline.add(0, 0, "lab", "volume", {{"volume", 0}, {"region", "A"}});
    timeline.add(0, 0, "lab", "volume", {{"volume", 1}, {"region", "B"}});
    timeline.gone(3, 10).switched(3, "off", "ok", 12).down_in_region(1, 3, 13, region).replay(1, 3, 14);
    return timeline.down(1, 3, 15).findings();
  };
  EXPECT_THAT(findings("A"), IsEmpty());
  EXPECT_THAT(findings("B"),
              ElementsAre("node1 replayed the journal of node3 1.00 s before any node declared it dead"));
}

TEST(FenceOrderAudit, EarlierCleanLeaveIsNotADeath) {
  Timeline timeline;
  timeline.down(1, 3, 5).up(1, 3, 6).gone(3, 10).switched(3, "off", "ok", 12).down(1, 3, 13).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(), IsEmpty());
}

TEST(FenceOrderAudit, FindsReplayWithoutDown) {
  Timeline timeline;
  timeline.gone(3, 10).switched(3, "off", "ok", 12).down(2, 3, 13).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(),
              ElementsAre("node1 replayed the journal of node3 without ever declaring it dead"));
}

TEST(FenceOrderAudit, LaterDownDoesNotCorrectAnEarlyOne) {
  Timeline timeline;
  timeline.gone(3, 10).down(1, 3, 11).switched(3, "off", "ok", 12).down(1, 3, 13).replay(1, 3, 14);
  EXPECT_THAT(timeline.findings(),
              ElementsAre("node1 declared node3 dead 1.000 s before its fence was confirmed"));
}

TEST(FenceOrderAudit, FindsReplayBeforeDown) {
  Timeline timeline;
  timeline.gone(3, 10).switched(3, "off", "ok", 11).replay(1, 3, 12.5).down(2, 3, 13).down(1, 3, 14);
  EXPECT_THAT(timeline.findings(),
              ElementsAre("node1 replayed the journal of node3 1.50 s before any node declared it dead"));
}

TEST(FenceOrderAudit, AcceptsReplayAfterDownOnAnotherNode) {
  Timeline timeline;
  timeline.gone(3, 10).switched(3, "off", "ok", 11).down(2, 3, 12).replay(1, 3, 12.5).down(1, 3, 14);
  EXPECT_THAT(timeline.findings(), IsEmpty());
  Timeline left_before;
  left_before.down(1, 3, 5).up(1, 3, 6).gone(3, 10).switched(3, "off", "ok", 11);
  left_before.down(2, 3, 12).replay(1, 3, 12.5).down(1, 3, 14);
  EXPECT_THAT(left_before.findings(), IsEmpty()) << "a clean leave and rejoin is not a death";
}

TEST(FenceOrderAudit, SbdMessageConfirmsAFenceAfterMsgwait) {
  Timeline timeline;
  // The sender waits by its own clock, which runs fast on a busy host.
  timeline.gone(3, 11).down(1, 3, 39.3).pill_takes_effect(3, 40).down(2, 3, 41).replay(1, 3, 42);
  EXPECT_THAT(timeline.findings(), IsEmpty());
  Timeline early;
  early.gone(3, 11).down(1, 3, 38).pill_takes_effect(3, 40).replay(1, 3, 42);
  EXPECT_THAT(early.findings(),
              ElementsAre("node1 declared node3 dead 1.000 s before its fence was confirmed"));
}

TEST(FenceOrderAudit, UnrelatedSbdMessagesConfirmNothing) {
  Timeline timeline;
  timeline.gone(3, 11)
      .pill_takes_effect(2, 40)
      .pill_takes_effect(3, 40, false)
      .down(1, 3, 50)
      .replay(1, 3, 51);
  EXPECT_THAT(timeline.findings(), ElementsAre(HasSubstr("nobody had confirmed")));
  Timeline again;
  again.gone(3, 2).pill_takes_effect(3, 31).down(1, 3, 40).replay(1, 3, 41).replayed(1, 3, 42);
  again.on(3, 60).up(1, 3, 61).gone(3, 70).down(1, 3, 80).replay(1, 3, 81);
  EXPECT_THAT(again.findings(), ElementsAre(HasSubstr("nobody had confirmed")));
}

TEST(FenceOrderAudit, OrderWithinTheClockErrorIsAFinding) {
  Timeline close;
  close.gone(3, 10).switched(3, "off", "ok", 12).down(1, 3, 12.0005).replay(1, 3, 14);
  EXPECT_THAT(close.findings(), ElementsAre(HasSubstr("within the error of its clock")));
  Timeline blind;
  blind.gone(3, 10).switched(3, "off", "ok", 12).down(1, 3, 13).replay(1, 3, 14).clockless();
  EXPECT_THAT(blind.findings(), ElementsAre(HasSubstr("clock was not measured")));
}

}  // namespace fence_order_audit_test
}  // namespace o2lab

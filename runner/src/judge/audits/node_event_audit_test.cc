// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/audits/node_event_audit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace o2lab {
namespace node_event_audit_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class Timeline {
 public:
  Timeline& power_on(int node) { return add(node, "lab", "power_on", {}); }
  Timeline& gone(int node) { return add(node, "lab", "gone", {}); }
  Timeline& receives_event(int observer, int node, const char* what, const char* region = "") {
    return add(observer, "trace", "o2hb_node_event",
               {{"class", *region == '\0' ? "global" : "region"},
                {"event", what},
                {"node", std::to_string(node)},
                {"region", region}});
  }
  Timeline& loses(int node, const char* text) { return add(node, "trace", "line", {{"text", text}}); }
  /// Nodes 1 to 3, which all see each other up.
  Timeline& all_up() {
    for (const int node : {1, 2, 3}) power_on(node);
    for (const int observer : {1, 2, 3})
      for (const int node : {1, 2, 3}) receives_event(observer, node, "up");
    return *this;
  }
  const std::vector<Event>& events() const { return events_; }

 private:
  Timeline& add(int node, const char* source, const char* kind, nlohmann::json fields) {
    events_.push_back(
        Event{TimePoint(std::chrono::seconds(events_.size())), node, source, kind, std::move(fields)});
    return *this;
  }
  std::vector<Event> events_;
};

TEST(NodeEventAudit, AcceptsAlternatingUpAndDown) {
  Timeline timeline;
  timeline.all_up()
      .receives_event(1, 3, "up", "A")
      .receives_event(1, 3, "down", "A")
      .receives_event(1, 3, "down")
      .receives_event(1, 3, "up");
  const AuditResult result = audit_up_down_events_alternate(timeline.events());
  EXPECT_THAT(result.findings, IsEmpty());
  EXPECT_EQ(result.looked_at, "13 node events");
}

TEST(NodeEventAudit, FindsRepeatedEventByRegion) {
  Timeline timeline;
  timeline.power_on(1)
      .receives_event(1, 2, "up")
      .receives_event(1, 2, "up", "A")
      .receives_event(1, 2, "up", "B")
      .receives_event(1, 2, "up", "A");
  EXPECT_THAT(audit_up_down_events_alternate(timeline.events()).findings,
              ElementsAre("node1 got an event that node2 is up in region A, but it already was"));
}

TEST(NodeEventAudit, FindsDownWithoutUp) {
  Timeline timeline;
  timeline.power_on(1).receives_event(1, 2, "down");
  EXPECT_THAT(audit_up_down_events_alternate(timeline.events()).findings,
              ElementsAre("node1 got an event that node2 is down, but it was not up before"));
  EXPECT_THAT(audit_up_down_events_alternate(timeline.events()).wrong_since,
              ElementsAre(timeline.events().back().at));
}

TEST(NodeEventAudit, RebootedObserverStartsAgain) {
  Timeline timeline;
  timeline.all_up().gone(1).power_on(1).receives_event(1, 2, "up");
  EXPECT_THAT(audit_up_down_events_alternate(timeline.events()).findings, IsEmpty());
}

TEST(NodeEventAudit, SkipsWithoutEvents) {
  EXPECT_EQ(audit_up_down_events_alternate({}).outcome, AuditResult::Outcome::skip);
}

TEST(NodeEventAudit, DoesNotJudgeNodesThatLostEvents) {
  Timeline timeline;
  timeline.power_on(1)
      .power_on(2)
      .receives_event(1, 2, "up")
      .loses(1, "CPU:0 [LOST 12 EVENTS]")
      .receives_event(1, 2, "up");
  timeline.loses(1, "CPU:0 [LOST EVENTS]").receives_event(2, 1, "up");
  for (const Event& event : timeline.events()) EXPECT_TRUE(is_membership_event(event));
  AuditResult result = audit_up_down_events_alternate(timeline.events());
  EXPECT_THAT(result.findings, IsEmpty());
  EXPECT_EQ(result.outcome, AuditResult::Outcome::skip);
  EXPECT_EQ(result.looked_at, "1 node events; node1 is not judged, its trace lost 13 events");
  result = audit_up_down_events_alternate(timeline.receives_event(2, 1, "up").events());
  EXPECT_THAT(result.findings, ElementsAre(HasSubstr("node2 got an event that node1 is up")));
}

TEST(UnheardDeaths, IgnoresSurvivorsThatLostEvents) {
  Timeline timeline;
  timeline.all_up().gone(3).receives_event(2, 3, "down").loses(1, "CPU:0 [LOST 3 EVENTS]");
  EXPECT_THAT(unnoticed_deaths(timeline.events()), IsEmpty());
}

TEST(UnheardDeaths, ReportsDeathThatNoSurvivorNoticed) {
  Timeline timeline;
  EXPECT_THAT(unnoticed_deaths(timeline.all_up().gone(3).events()),
              ElementsAre("node1 got no event that node3 is down; no other node got one, either",
                          "node2 got no event that node3 is down; no other node got one, either"));
}

TEST(UnheardDeaths, ReportsSurvivorWithoutAnEvent) {
  Timeline timeline;
  timeline.all_up().gone(3).receives_event(2, 3, "down");
  EXPECT_THAT(unnoticed_deaths(timeline.events()),
              ElementsAre(HasSubstr("node1 got no event that node3 is down")));
  timeline.receives_event(1, 3, "down");
  EXPECT_THAT(unnoticed_deaths(timeline.events()), IsEmpty());
}

TEST(UnheardDeaths, IgnoresNodesThatNeverSawItUp) {
  Timeline timeline;
  timeline.power_on(1)
      .power_on(2)
      .power_on(3)
      .receives_event(2, 3, "up")
      .gone(3)
      .receives_event(2, 3, "down");
  EXPECT_THAT(unnoticed_deaths(timeline.events()), IsEmpty());
}

TEST(UnheardDeaths, IgnoresNodesThatCameBack) {
  Timeline timeline;
  timeline.all_up().gone(3).receives_event(2, 3, "down").power_on(3).receives_event(2, 3, "up");
  EXPECT_THAT(unnoticed_deaths(timeline.events()), IsEmpty());
}

}  // namespace node_event_audit_test
}  // namespace o2lab

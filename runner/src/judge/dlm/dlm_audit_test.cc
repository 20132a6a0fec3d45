// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_audit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "judge/events/timeline.h"

namespace o2lab {
namespace dlm_audit_test {

using testing::ElementsAre;
using testing::IsEmpty;

/// Three restored nodes with the GFS2 volume 0; an event every five seconds.
class Timeline {
 public:
  Timeline() {
    for (const int node : {1, 2, 3}) boots(node);
    add(0, "lab", "volume", {{"volume", 0}, {"region", ""}});
  }
  Timeline& boots(int node) { return add(node, "lab", "power_on", {}); }
  Timeline& ends(int node) {
    return add(node, "lab", "gone", {}).add(node, "judge", "death", {{"cause", "panic"}});
  }
  Timeline& fenced(int node, const char* answer = "ok") {
    return add(node, "power", "done", {{"action", "off"}, {"answer", answer}});
  }
  Timeline& poisoned(int node) { return add(node, "sbd", "counts", {{"kills", true}}); }
  Timeline& logs(int node, const std::string& text) {
    return add(node, "console", "line", {{"text", "[   51.234567] dlm: volume0: " + text}});
  }
  const std::vector<Event>& events() const { return events_; }
  std::vector<std::string> findings() const { return audit_fence_before_lock_recovery(events_).findings; }

 private:
  Timeline& add(int node, const char* source, const char* kind, nlohmann::json fields) {
    events_.push_back(Event{TimePoint(5s * events_.size()), node, source, kind, std::move(fields)});
    return *this;
  }
  std::vector<Event> events_;
};

constexpr const char* kUnfenced = "node1 gave away the locks of node3 before anybody had confirmed its fence";
constexpr const char* kAlive = "node1 gave away the locks of node3 while that still ran";

TEST(FenceBeforeLocks, AcceptsEvictionAfterAFenceOrAReboot) {
  EXPECT_THAT(Timeline().ends(3).fenced(3).logs(1, "remove member 3").findings(), IsEmpty());
  EXPECT_THAT(Timeline().ends(3).boots(3).logs(1, "remove member 3").findings(), IsEmpty());
}

TEST(FenceBeforeLocks, ReportsEvictionWithoutAConfirmedFence) {
  EXPECT_THAT(Timeline().logs(1, "remove member 3").ends(3).fenced(3).findings(), ElementsAre(kAlive));
  EXPECT_THAT(Timeline().ends(3).logs(1, "remove member 3").fenced(3).findings(), ElementsAre(kUnfenced));
  EXPECT_THAT(Timeline().ends(3).fenced(3, "failed: no").logs(1, "remove member 3").findings(),
              ElementsAre(kUnfenced));
}

TEST(FenceBeforeLocks, PoisonPillConfirmsAFenceAfterMsgwaitIfTheNodeStopped) {
  EXPECT_THAT(Timeline().ends(3).poisoned(3).logs(1, "remove member 3").findings(), IsEmpty());
  EXPECT_THAT(Timeline().ends(3).logs(1, "remove member 3").poisoned(3).findings(), ElementsAre(kUnfenced));
  EXPECT_THAT(Timeline().poisoned(3).logs(1, "remove member 3").findings(), ElementsAre(kAlive));
}

TEST(FenceBeforeLocks, ANodeThatLeavesNeedsNoFence) {
  EXPECT_THAT(find_lockspace_evictions(
                  Timeline().logs(3, "leaving the lockspace group...").logs(1, "remove member 3").events()),
              IsEmpty());
}

TEST(FenceBeforeLocks, IgnoresEventsFromBeforeANodeRejoined) {
  Timeline left;
  left.logs(3, "leaving the lockspace group...").logs(1, "remove member 3").logs(1, "add member 3");
  EXPECT_THAT(left.logs(1, "remove member 3").findings(), ElementsAre(kAlive));
  Timeline fenced;
  fenced.ends(3).fenced(3).logs(1, "remove member 3").boots(3).logs(1, "add member 3");
  EXPECT_THAT(fenced.logs(1, "remove member 3").findings(), ElementsAre(kAlive));
}

TEST(FenceBeforeLocks, NodeMayLeaveOrDieBeforeAPeerLogsItsJoin) {
  Timeline left;
  left.logs(3, "joining the lockspace group...").logs(3, "leaving the lockspace group...");
  EXPECT_THAT(left.logs(1, "add member 3").logs(1, "remove member 3").findings(), IsEmpty());
  Timeline died;
  died.logs(3, "joining the lockspace group...").ends(3).logs(1, "add member 3").fenced(3);
  EXPECT_THAT(died.logs(1, "remove member 3").findings(), IsEmpty());
  died.boots(3).logs(3, "joining the lockspace group...").logs(1, "add member 3");
  EXPECT_THAT(died.logs(1, "remove member 3").findings(), ElementsAre(kAlive));
}

TEST(FenceBeforeLocks, IgnoresTextAfterTheMemberNumber) {
  for (const char* line : {"remove member 3 comm_seq 2 2", "remove member 3 (release_recover)"})
    EXPECT_THAT(Timeline().logs(1, line).findings(), ElementsAre(kAlive)) << line;
}

TEST(FenceBeforeLocks, DoesNotPassAfterADeathWithoutAnEviction) {
  const AuditResult silent = audit_fence_before_lock_recovery(Timeline().ends(3).fenced(3).events());
  EXPECT_EQ(silent.outcome, AuditResult::Outcome::skip);
  EXPECT_THAT(silent.looked_at, testing::HasSubstr("the death of node3 is not judged"));
  Timeline twice;
  twice.ends(3).fenced(3).logs(1, "remove member 3");
  EXPECT_EQ(audit_fence_before_lock_recovery(twice.events()).outcome, AuditResult::Outcome::pass);
  EXPECT_EQ(audit_fence_before_lock_recovery(twice.boots(3).ends(3).events()).outcome,
            AuditResult::Outcome::skip);
}

TEST(FenceBeforeLocks, ReportsARecoveryWhoseRemovalIsNotLogged) {
  const std::string done = "dlm_recover 5 generation 4 done: 264 ms";
  EXPECT_THAT(
      Timeline().ends(3).fenced(3).logs(1, "drop member 3").logs(1, done).findings(),
      ElementsAre(testing::HasSubstr("node1 recovered the lockspace volume0 after the death of node3")));
  EXPECT_THAT(Timeline().ends(3).logs(1, done).fenced(3).logs(1, "remove member 3").findings(), IsEmpty());
  // The dead node was not a member: it had left, or the survivor joined later.
  Timeline left;
  left.logs(3, "leaving the lockspace group...").logs(1, "remove member 3");
  EXPECT_THAT(left.ends(3).logs(1, done).findings(), IsEmpty());
  EXPECT_THAT(Timeline().ends(3).logs(1, "joining the lockspace group...").logs(1, done).findings(),
              IsEmpty());
}

}  // namespace dlm_audit_test
}  // namespace o2lab

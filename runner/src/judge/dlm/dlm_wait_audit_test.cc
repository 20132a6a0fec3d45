// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_wait_audit.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/strings.h"
#include "judge/clock_lag.h"
#include "report/dlm_recording_for_test.h"

namespace o2lab::dlm_wait_audit_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// A recovery of node 2 in which a status request is lost, so that all later events are 5 s late.
class DlmWaitAudit : public testing::Test {
 protected:
  void SetUp() override {
    paused_at_ = recording_.find(DlmKind::rcom_names, [](const auto& one) { return one.from == 2; })->at;
    for (DlmWireEvent& event : recording_.traffic)
      if (event.at > paused_at_) event.at += 5s;
    for (Event& event : recording_.timeline) {
      if (event.at > paused_at_) event.at += 5s;
      if (!event.is(event_type::kConsoleLine)) continue;
      const std::string text = event.fields.value("text", "");
      event.fields["text"] =
          fmt::format("[{:.6f}{}", to_seconds(event.at - paused_at_) + 1000, text.substr(text.find(']')));
    }
    for (auto& [node, times] : recording_.signs) {
      times.clear();
      for (Duration offset = -5s; offset < 15s; offset += 1s) times.push_back(paused_at_ + offset);
    }
  }

  void add(Duration offset, const EventType& type, const nlohmann::json& fields = nlohmann::json::object()) {
    const TimePoint at = paused_at_ + offset;
    std::vector<Event>& timeline = recording_.timeline;
    timeline.insert(std::ranges::find_if(timeline, [&](const Event& event) { return event.at > at; }),
                    Event{at, 3, type.source, type.kind, fields});
  }

  std::vector<std::string> titles() const { return titles_of(recording_.audit_waits()); }

  DlmRecording recording_{"mounts"};
  TimePoint paused_at_;
};

TEST_F(DlmWaitAudit, FindsAPauseInARecovery) {
  EXPECT_THAT(titles(), ElementsAre("nodeN waited for a timeout in the recovery for a mount or unmount"));
}

TEST_F(DlmWaitAudit, IgnoresAPauseWhileAFaultIsInForce) {
  add(-60s, event_type::kCpuSlowOn);
  EXPECT_THAT(titles(), IsEmpty());
  add(-10s, event_type::kCpuSlowOff);
  EXPECT_EQ(titles().size(), 1U);
}

TEST_F(DlmWaitAudit, IgnoresAPauseWhileATaskIsParked) {
  add(-60s, event_type::kTriggerFired, {{"disturbance", "park"}});
  EXPECT_THAT(titles(), IsEmpty());
  add(-10s, event_type::kMessageReleased);
  EXPECT_EQ(titles().size(), 1U);
}

TEST_F(DlmWaitAudit, AllowsForTheBackoffAfterANetworkFault) {
  add(-20s, event_type::kNetworkFault);
  add(-10s, event_type::kNetworkFaultOver);
  EXPECT_THAT(titles(), IsEmpty());
}

TEST_F(DlmWaitAudit, IgnoresAPauseWhileFramesAreHeld) {
  const auto held = recording_.find(DlmKind::rcom_names, [](const auto& one) { return one.from == 2; });
  recording_.traffic.insert(held,
                            {.kind = DlmWireEvent::Kind::disturbed, .at = paused_at_, .from = 2, .to = 1});
  EXPECT_THAT(titles(), IsEmpty());
}

TEST_F(DlmWaitAudit, IgnoresTheRecoveryOfADeadNode) {
  // A node that has joined or recovered since a death has nothing pending.
  std::erase_if(recording_.timeline, [&](const Event& event) {
    const std::string text = event.fields.value("text", "");
    return event.at < paused_at_ && (contains(text, "joining") || contains(text, " done: "));
  });
  EXPECT_EQ(titles().size(), 1U);
  add(-600s, event_type::kNodeGone);
  EXPECT_THAT(titles(), IsEmpty());
}

TEST_F(DlmWaitAudit, IsInconclusiveIfANodeMayHaveWaitedForTheHost) {
  std::erase_if(recording_.signs[1],
                [&](TimePoint at) { return at > paused_at_ + 1s && at < paused_at_ + 4s; });
  EXPECT_THAT(titles(), IsEmpty());
  EXPECT_THAT(recording_.audit_waits().looked_at, HasSubstr("the host may have caused"));
}

TEST_F(DlmWaitAudit, IsRetriedOnlyIfTheHostHasDelayedTheNodes) {
  CaseResult result;
  result.verdict = Verdict::fail;
  result.messages = {
      {.text = "pause", .kind = FindingKind::audit, .at = paused_at_, .audit = kDlmWaitAuditName}};
  const ClockSpeed speed = parse_clock_speed("auto");
  EXPECT_NE(clock_lag_reason(result, speed, {{{paused_at_ - 3s, paused_at_}}}), "");
  EXPECT_EQ(clock_lag_reason(result, speed, {{{paused_at_ - 1s, paused_at_}}}), "");
}

TEST(DlmWaits, HealthyRecordingsHaveNone) {
  for (const char* name : {"mounts", "mounts-6.1", "failover"}) {
    const AuditResult result = DlmRecording(name).audit_waits();
    EXPECT_THAT(result.findings, IsEmpty()) << name;
    EXPECT_THAT(result.looked_at, HasSubstr("the longest took")) << name;
  }
}

TEST(DlmWaits, FindsTheSlowCloseOfSctp) {
  EXPECT_THAT(
      titles_of(DlmRecording("sctp").audit_waits()),
      ElementsAre("nodeN waited for a timeout at its unmount, after it had exchanged FINs over SCTP"));
}

TEST(DlmWaits, BlamesAnUnansweredFinOnlyOnAPeerThatHasRemovedTheNode) {
  DlmRecording recording("fin-not-answered");
  EXPECT_THAT(titles_of(recording.audit_waits()),
              ElementsAre("nodeN waited for a timeout at its unmount, because nodeN did not answer its FIN"));
  std::erase_if(recording.timeline,
                [](const Event& event) { return contains(event.fields.value("text", ""), "remove member"); });
  EXPECT_THAT(recording.audit_waits().findings, IsEmpty());
}

TEST(DlmWaits, IgnoresTheStateThatADisturbedUnmountHasLeft) {
  EXPECT_THAT(DlmRecording("fin-held").audit_waits().findings, IsEmpty());
}

}  // namespace o2lab::dlm_wait_audit_test

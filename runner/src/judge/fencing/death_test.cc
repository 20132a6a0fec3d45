// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/death.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace death_test {

KernelReport report(ReportKind kind, uint64_t line, bool fatal = false) {
  KernelReport out;
  out.kind = kind;
  out.title = name_of(kind);
  out.first_line = out.last_line = line;
  out.fatal = fatal;
  return out;
}

NodeGone gone(std::vector<KernelReport> reports, bool by_host = false) {
  return {2, from_ns(5), by_host, false, std::move(reports), "last words"};
}

TEST(FenceRequester, IsNamedOnlyWhileItsRequestIsOpen) {
  const auto event = [](EventType type) {
    return Event{from_ns(1), 2, type.source, type.kind, {{"by", 1}, {"action", "off"}}};
  };
  Death death{2, from_ns(2), Cause::host_power, "cut"};
  name_fence_requester(death,
                       {event(event_type::kPowerRequested), event(event_type::kPowerRequestCompleted)});
  EXPECT_EQ(death.detail, "cut");
  name_fence_requester(death, {event(event_type::kPowerRequested)});
  EXPECT_EQ(death.detail, "cut, because node1 asked to fence node2");
}

TEST(Death, FenceHasTheLastReasonBeforeIt) {
  EXPECT_EQ(classify_node_death(
                gone({report(ReportKind::o2hb_write_timeout, 1), report(ReportKind::ocfs2_fence, 2)}))
                .cause,
            Cause::disk_timeout);
  EXPECT_EQ(
      classify_node_death(gone({report(ReportKind::quorum_decision, 1), report(ReportKind::ocfs2_fence, 2)}))
          .cause,
      Cause::quorum);
  // An earlier quorum decision not to fence must not turn a disk timeout into a quorum fence.
  EXPECT_EQ(classify_node_death(
                gone({report(ReportKind::quorum_decision, 1), report(ReportKind::o2hb_write_timeout, 5),
                      report(ReportKind::ocfs2_fence, 6)}))
                .cause,
            Cause::disk_timeout);
}

TEST(Death, FenceForRemovedOwnLink) {
  EXPECT_EQ(
      classify_node_death(gone({report(ReportKind::quorum_decision, 1),
                                report(ReportKind::own_link_removed, 2), report(ReportKind::ocfs2_fence, 3)}))
          .cause,
      Cause::own_link);
}

TEST(Death, FenceByPanicIsAFence) {
  EXPECT_EQ(classify_node_death(
                gone({report(ReportKind::o2hb_write_timeout, 1), report(ReportKind::ocfs2_fence, 2, true)}))
                .cause,
            Cause::disk_timeout);
}

TEST(Death, FenceWithoutReasonIsUnknown) {
  EXPECT_EQ(classify_node_death(gone({report(ReportKind::ocfs2_fence, 2)})).cause, Cause::unknown);
}

/// A message from node 1 to `to`, and when `to` read it.
SbdMessage pill(int to, SbdMessage::Kind kind, std::optional<int64_t> read) {
  return {1, to, kind, from_ns(1), from_ns(30), read ? std::optional(from_ns(*read)) : std::nullopt};
}

Cause cause_with(ReportKind said, const SbdMessage& message, int64_t since = 0) {
  return classify_node_death(gone({report(said, 1, said == ReportKind::panic)}), from_ns(since),
                             [&] { return std::vector{message}; })
      .cause;
}

TEST(Death, SbdMessageIsTheCauseIfTheNodeObeysIt) {
  using Kind = SbdMessage::Kind;
  EXPECT_EQ(cause_with(ReportKind::restart, pill(2, Kind::reset, 4)), Cause::poison_pill);
  EXPECT_EQ(cause_with(ReportKind::power_down, pill(2, Kind::off, 4)), Cause::poison_pill);
  EXPECT_EQ(cause_with(ReportKind::panic, pill(2, Kind::crashdump, 4)), Cause::poison_pill);
  EXPECT_EQ(cause_with(ReportKind::restart, pill(2, Kind::reset, {})), Cause::guest_reboot)
      << "the message was not read";
  EXPECT_EQ(cause_with(ReportKind::restart, pill(3, Kind::reset, 4)), Cause::guest_reboot)
      << "the message was for another node";
  EXPECT_EQ(cause_with(ReportKind::restart, pill(2, Kind::off, 4)), Cause::guest_reboot)
      << "the message had another kind";
  EXPECT_EQ(cause_with(ReportKind::restart, pill(2, Kind::exit, 4)), Cause::guest_reboot);
  EXPECT_EQ(cause_with(ReportKind::restart, pill(2, Kind::reset, 6)), Cause::guest_reboot)
      << "the message was read after the death";
  EXPECT_EQ(cause_with(ReportKind::restart, pill(2, Kind::reset, 2), 3), Cause::guest_reboot)
      << "the message was read before this boot";
}

TEST(Death, ReadsSbdMessagesOnlyIfNeeded) {
  bool asked = false;
  const auto messages = [&] {
    asked = true;
    return std::vector{pill(2, SbdMessage::Kind::reset, 4)};
  };
  EXPECT_EQ(classify_node_death(gone({}, true), {}, messages).cause, Cause::host_power);
  EXPECT_EQ(classify_node_death(gone({report(ReportKind::ocfs2_fence, 2)}), {}, messages).cause,
            Cause::unknown);
  EXPECT_FALSE(asked);
}

TEST(Death, CausesWithoutAFence) {
  EXPECT_EQ(classify_node_death(gone({report(ReportKind::panic, 1, true)})).cause, Cause::panic);
  EXPECT_EQ(classify_node_death(gone({}, true)).cause, Cause::host_power);
  EXPECT_EQ(classify_node_death(gone({report(ReportKind::restart, 1)})).cause, Cause::guest_reboot);
  EXPECT_EQ(classify_node_death(gone({report(ReportKind::power_down, 1)})).cause, Cause::guest_power_off);
  const Death death = classify_node_death(gone({}));
  EXPECT_EQ(death.cause, Cause::unknown);
  EXPECT_EQ(death.detail, "last words");
}

TEST(Death, NodeThatRunsOnAfterItsFenceMessageHasNotFenced) {
  NodeGone cut = gone({report(ReportKind::quorum_decision, 1), report(ReportKind::ocfs2_fence, 2)}, true);
  EXPECT_EQ(classify_node_death(cut).cause, Cause::quorum);
  cut.at += 20s;
  EXPECT_EQ(classify_node_death(cut).cause, Cause::unknown);
  std::swap(cut.by_host, cut.by_watchdog);
  EXPECT_EQ(classify_node_death(cut).cause, Cause::unknown);
}

TEST(Death, WatchdogOutranksKernelReportsButNotPowerCut) {
  NodeGone fired = gone({report(ReportKind::oops, 1, true)});
  fired.by_watchdog = true;
  EXPECT_EQ(classify_node_death(fired).cause, Cause::watchdog);
  fired.by_host = true;
  EXPECT_EQ(classify_node_death(fired).cause, Cause::host_power);
}

}  // namespace death_test
}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Feeds rare event orders to a single MembershipProtocol and checks its reactions.

#include "test/testing.h"

namespace o2member {
namespace {

using Type = Message::Type;

struct Recorder : NoOpActions {
  NodeSet links;
  std::vector<Message> sent;
  std::vector<uint32_t> fenced;
  uint32_t request_id = 0;
  Clock::time_point lost_at;
  std::vector<uint64_t> queries;
  bool link(uint32_t node) override {
    links.set(node);
    return true;
  }
  bool unlink(uint32_t node) override {
    links.reset(node);
    return true;
  }
  void send_usage_query(uint64_t number) override { queries.push_back(number); }
  bool busy = false;
  bool send(const Message& message) override {
    if (!busy) sent.push_back(message);
    return !busy;
  }
  bool can_fence = true;
  bool fence(uint32_t node, uint32_t id, Clock::time_point since) override {
    request_id = id;
    fenced.push_back(node);
    lost_at = since;
    return can_fence;
  }
};

class MembershipMessages : public testing::Test {
 protected:
  Recorder recorder;
  MembershipProtocol protocol{recorder, 1, {.rejoin = Milliseconds(0), .startup = Milliseconds(1000)}};
  static constexpr uint64_t kOwnSession = 100;

  /// Starts the protocol with `present` in the group.
  void start(const NodeSet& linked, const NodeSet& present = {}) {
    recorder.links = linked;
    protocol.start(linked, set_of({1, 2, 3}), kOwnSession);
    protocol.on_quorum_change(true, {});
    if (present.any()) join(present, present);
  }
  void start_with_node2() {
    start({}, set_of({1, 2}));
    receive(1, Type::join_request, 1, 1, kOwnSession);
    receive(2, Type::join_request, 2, 1, 5);
  }
  void join(const NodeSet& members, const NodeSet& joined) {
    protocol.on_view_change(members, joined, {}, {}, {});
  }
  void lose(const NodeSet& members, const NodeSet& lost) {
    protocol.on_view_change(members, {}, {}, lost, {});
  }
  void receive(uint32_t from, Type type, uint32_t subject, uint32_t sequence, uint64_t session,
               const NodeSet& members = {}) {
    protocol.on_message(from,
                        {.type = type,
                         .subject_node = subject,
                         .join_sequence = sequence,
                         .session_id = session,
                         .possible_members = members},
                        {});
  }
};

TEST_F(MembershipMessages, FenceRetriesKeepTheOriginalLossTime) {
  start(set_of({1, 2, 3}), set_of({1, 2, 3}));
  const Clock::time_point lost_time = Clock::time_point{} + seconds(5);
  protocol.on_view_change(set_of({1, 3}), {}, {}, set_of({2}), lost_time);
  protocol.tick(lost_time + seconds(1));
  protocol.on_fence_result(2, recorder.request_id, false, lost_time + seconds(2));
  protocol.tick(lost_time + seconds(9));
  EXPECT_EQ(recorder.fenced, (std::vector<uint32_t>{2, 2}));
  EXPECT_EQ(recorder.lost_at, lost_time);
}

TEST_F(MembershipMessages, FenceSucceededAppliesOnlyToTheMatchingSession) {
  start(set_of({1}), set_of({1, 2}));
  receive(2, Type::join_request, 2, 1, 5);
  ASSERT_TRUE(recorder.links.test(2));
  receive(1, Type::fence_succeeded, 2, 0, 4);
  EXPECT_TRUE(recorder.links.test(2)) << "session 4 belongs to an earlier incarnation";
  receive(1, Type::fence_succeeded, 2, 0, 5);
  EXPECT_FALSE(recorder.links.test(2));
}

TEST_F(MembershipMessages, IgnoresAnAckForAnEarlierJoinRequest) {
  start_with_node2();
  join(set_of({1, 2, 3}), set_of({3}));
  receive(1, Type::join_request, 1, 2, kOwnSession);
  receive(3, Type::join_request, 3, 1, 6);
  receive(2, Type::join_ack, 1, 1, kOwnSession);
  receive(3, Type::join_ack, 1, 2, kOwnSession);
  EXPECT_FALSE(protocol.is_member());
  receive(2, Type::join_ack, 1, 2, kOwnSession);
  EXPECT_TRUE(protocol.is_member());
}

TEST_F(MembershipMessages, IgnoresAnAckForAnEarlierSession) {
  start_with_node2();
  protocol.on_view_change(set_of({1, 2}), {}, {}, {}, {});
  receive(3, Type::join_request, 3, 1, 6);
  protocol.on_fence_result(3, 0, true, {});
  receive(1, Type::fence_succeeded, 3, 0, 6);
  receive(2, Type::join_ack, 1, 1, kOwnSession - 1);
  EXPECT_FALSE(protocol.is_member());
  receive(2, Type::join_ack, 1, 1, kOwnSession);
  EXPECT_TRUE(protocol.is_member());
}

TEST_F(MembershipMessages, NewJoinRequestDiscardsEarlierAcks) {
  start_with_node2();
  protocol.on_quorum_change(false, {});
  receive(2, Type::join_ack, 1, 1, kOwnSession);
  join(set_of({1, 2, 3}), set_of({3}));
  protocol.on_quorum_change(true, {});
  receive(1, Type::join_request, 1, 2, kOwnSession);
  receive(3, Type::join_request, 3, 1, 6);
  receive(3, Type::join_ack, 1, 2, kOwnSession);
  EXPECT_FALSE(protocol.is_member()) << "node 2 may have lost the link meanwhile";
}

TEST_F(MembershipMessages, FencesAnUnlinkedNodeThatAnnouncesMembership) {
  start(set_of({1}), set_of({1, 2}));
  receive(2, Type::member_announce, 0, 0, 5, set_of({1, 2}));
  EXPECT_EQ(recorder.fenced, std::vector<uint32_t>{2});
}

TEST_F(MembershipMessages, AnnouncementListsLostNodesAsPossibleMembers) {
  start(set_of({1}), set_of({1, 2}));
  lose(set_of({1}), set_of({2}));
  ASSERT_EQ(recorder.fenced, std::vector<uint32_t>{2}) << "other nodes may have admitted node 2";
  join(set_of({1, 3}), set_of({3}));
  ASSERT_EQ(recorder.sent.back().type, Type::member_announce);
  EXPECT_TRUE(recorder.sent.back().possible_members.test(2));
}

TEST_F(MembershipMessages, QuorumLossMakesInactiveNodesSuspectedAgain) {
  start_with_node2();
  protocol.on_view_change(set_of({1}), {}, set_of({2}), {}, {});  // node 2 leaves cleanly
  protocol.on_quorum_change(false, {});
  protocol.on_quorum_change(true, {});
  protocol.tick(Clock::time_point{} + Milliseconds(999));
  EXPECT_TRUE(recorder.fenced.empty());
  protocol.tick(Clock::time_point{} + Milliseconds(1000));
  EXPECT_EQ(recorder.fenced, (std::vector<uint32_t>{2, 3}));
  EXPECT_FALSE(protocol.is_member());
}

TEST_F(MembershipMessages, NotInUseReplyCountsOnlyForTheCurrentQueryAndASuspectedNode) {
  start({}, set_of({1}));
  receive(1, Type::join_request, 1, 1, kOwnSession);
  ASSERT_EQ(recorder.queries, std::vector<uint64_t>{kOwnSession});
  protocol.on_not_in_use(2, kOwnSession - 1, {});
  join(set_of({1, 3}), set_of({3}));
  receive(1, Type::join_request, 1, 2, kOwnSession);
  lose(set_of({1}), set_of({3}));
  protocol.on_not_in_use(3, kOwnSession, {});
  EXPECT_EQ(protocol.lost_nodes(), set_of({2, 3}))
      << "the reply of node 2 has the wrong id, and that of node 3 predates its join";
  protocol.on_quorum_change(false, {});
  protocol.on_not_in_use(2, kOwnSession, {});
  protocol.on_quorum_change(true, {});
  protocol.on_not_in_use(2, kOwnSession, {});
  EXPECT_TRUE(protocol.lost_nodes().test(2)) << "the replies predate the loss of quorum";
  protocol.tick(Clock::time_point{} + Milliseconds(1000));
  ASSERT_EQ(recorder.queries, (std::vector<uint64_t>{kOwnSession, kOwnSession + 1}));
  protocol.on_not_in_use(2, kOwnSession + 1, {});
  EXPECT_FALSE(protocol.lost_nodes().test(2));
}

TEST_F(MembershipMessages, QueuesMessagesInOrderWhileCorosyncIsBusy) {
  start({});
  recorder.busy = true;
  join(set_of({1, 2}), set_of({1, 2}));
  receive(2, Type::join_request, 2, 1, 5);
  join(set_of({1, 2, 3}), set_of({3}));
  EXPECT_LE(protocol.tick_interval(), Milliseconds(10));
  recorder.busy = false;
  protocol.tick({});
  ASSERT_EQ(recorder.sent.size(), 2U);
  EXPECT_EQ(recorder.sent[0].type, Type::join_ack);
  EXPECT_EQ(recorder.sent[1].type, Type::join_request);
  EXPECT_EQ(recorder.sent[1].join_sequence, 2U) << "only the newest join request is sent";
  protocol.tick({});
  EXPECT_EQ(recorder.sent.size(), 2U);
}

TEST_F(MembershipMessages, DiscardsAQueuedFenceResultWhenTheNodeRejoins) {
  start(set_of({1}), set_of({1, 2}));
  receive(2, Type::join_request, 2, 1, 5);
  lose(set_of({1}), set_of({2}));
  recorder.busy = true;
  protocol.on_fence_result(2, recorder.request_id, true, {});
  join(set_of({1, 2}), set_of({2}));
  receive(2, Type::join_request, 2, 1, 6);
  recorder.busy = false;
  recorder.sent.clear();
  protocol.tick({});
  for (const Message& message : recorder.sent) EXPECT_NE(message.type, Type::fence_succeeded);
}

TEST_F(MembershipMessages, QueuedAnnouncementListsTheMembersAtSendTime) {
  start(set_of({1}));
  recorder.busy = true;
  join(set_of({1, 2}), set_of({1, 2}));
  receive(2, Type::join_request, 2, 1, 5);
  recorder.busy = false;
  protocol.tick({});
  ASSERT_EQ(recorder.sent.front().type, Type::member_announce);
  EXPECT_EQ(recorder.sent.front().possible_members, set_of({1, 2}))
      << "receivers treat unlisted nodes as inactive";
}

TEST_F(MembershipMessages, RetriesFencingThatCouldNotBeStarted) {
  start(set_of({1, 2}), set_of({1, 2}));
  recorder.can_fence = false;
  lose(set_of({1}), set_of({2}));
  protocol.tick(Clock::time_point{} + Milliseconds(5000));
  EXPECT_EQ(recorder.fenced, (std::vector<uint32_t>{2, 2}));
  EXPECT_TRUE(recorder.links.test(2));
}

TEST_F(MembershipMessages, SuspectsANodeThatWasConfiguredLater) {
  start({});
  protocol.set_configured_nodes(set_of({1, 2, 3, 4}));
  join(set_of({1, 2, 3}), set_of({1, 2, 3}));
  receive(1, Type::join_request, 1, 1, kOwnSession);
  EXPECT_TRUE(protocol.lost_nodes().test(4));
}

TEST_F(MembershipMessages, DoesNotFenceARejoinedNodeBeforeItAnnouncesItsState) {
  start(set_of({1, 2}));
  protocol.on_quorum_change(false, {});
  join(set_of({1, 2}), set_of({1, 2}));
  receive(2, Type::member_announce, 0, 0, 5, set_of({1, 2}));
  lose(set_of({1}), set_of({2}));
  join(set_of({1, 2}), set_of({2}));
  protocol.on_quorum_change(true, {});
  EXPECT_TRUE(recorder.fenced.empty());
  receive(2, Type::member_announce, 0, 0, 5, set_of({1, 2}));
  EXPECT_TRUE(recorder.fenced.empty());
  EXPECT_TRUE(recorder.links.test(2));
}

TEST_F(MembershipMessages, RejoinTimeoutRestartsWhenQuorumReturns) {
  MembershipProtocol with_timeout{recorder, 1, {.rejoin = seconds(10)}};
  const auto at = [](int time) { return Clock::time_point(seconds(time)); };
  with_timeout.start(set_of({1, 2, 3}), set_of({1, 2, 3}), kOwnSession);
  with_timeout.on_view_change(set_of({1}), set_of({1}), {}, {}, at(0));
  with_timeout.on_view_change(set_of({1, 2}), set_of({2}), {}, {}, at(120));
  with_timeout.on_quorum_change(true, at(120));
  with_timeout.on_message(
      2, {.type = Type::member_announce, .session_id = 5, .possible_members = set_of({1, 2, 3})}, at(120));
  with_timeout.tick(at(129));
  EXPECT_TRUE(recorder.fenced.empty());
  with_timeout.tick(at(130));
  EXPECT_EQ(recorder.fenced, std::vector<uint32_t>{3});
}

TEST_F(MembershipMessages, NextNodeFencesIfTheLowestNodeReportsNoResult) {
  start(set_of({0, 1, 2}));
  join(set_of({0, 1, 2}), set_of({1}));
  receive(0, Type::member_announce, 0, 0, 5, set_of({0, 1, 2}));
  lose(set_of({0, 1}), set_of({2}));
  const Clock::time_point overdue(MembershipProtocol::Timeouts().fence_result);
  protocol.tick(overdue - Milliseconds(1));
  EXPECT_TRUE(recorder.fenced.empty());
  protocol.tick(overdue);
  EXPECT_EQ(recorder.fenced, std::vector<uint32_t>{2});
}

}  // namespace
}  // namespace o2member

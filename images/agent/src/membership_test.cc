// SPDX-License-Identifier: GPL-2.0-or-later
#include "membership.h"

#include "test/simulated_cluster.h"

namespace o2member {
namespace {

size_t position(const SimulatedCluster& cluster, const std::string& entry) {
  const auto found = std::find(cluster.log.begin(), cluster.log.end(), entry);
  EXPECT_NE(found, cluster.log.end()) << entry << " is missing: " << cluster.log_text();
  return static_cast<size_t>(found - cluster.log.begin());
}

class MembershipTest : public testing::Test {
 protected:
  SimulatedCluster cluster{3, 1};
  void start_all() {
    for (const uint32_t node : {1U, 2U, 3U}) cluster.start(node);
    cluster.settle();
    for (const uint32_t node : {1U, 2U, 3U})
      ASSERT_EQ(cluster.node(node).links, set_of({1, 2, 3})) << cluster.log_text();
    cluster.log.clear();
  }
};

TEST_F(MembershipTest, MessageEncodingRoundTrips) {
  const Message sent{.type = Message::Type::join_ack,
                     .subject_node = 254,
                     .join_sequence = 0x01020304,
                     .session_id = 0x1122334455667788,
                     .possible_members = set_of({0, 7, 8, 254})};
  const Message::Bytes bytes = sent.encode();
  Message got;
  ASSERT_TRUE(Message::decode(bytes.data(), bytes.size(), got));
  EXPECT_EQ(got.type, sent.type);
  EXPECT_EQ(got.subject_node, sent.subject_node);
  EXPECT_EQ(got.join_sequence, sent.join_sequence);
  EXPECT_EQ(got.session_id, sent.session_id);
  EXPECT_EQ(got.possible_members, sent.possible_members);
  EXPECT_FALSE(Message::decode(bytes.data(), bytes.size() - 1, got));
  Message::Bytes other = bytes;
  other[0] ^= 1;
  EXPECT_FALSE(Message::decode(other.data(), other.size(), got)) << "wrong magic number";
  other = bytes;
  other[4] = 6;
  EXPECT_FALSE(Message::decode(other.data(), other.size(), got)) << "no such type";
  other = bytes;
  other[5] = 255;
  EXPECT_FALSE(Message::decode(other.data(), other.size(), got)) << "no such node";
}

TEST_F(MembershipTest, AllPeersLinkAJoiningNodeBeforeItLinksItself) {
  start_all();
  cluster.leave(3);
  cluster.settle();
  cluster.log.clear();
  cluster.start(3);
  cluster.settle();
  const size_t itself = position(cluster, "3+3");
  for (const char* first : {"1+3", "2+3", "3+1", "3+2"}) EXPECT_LT(position(cluster, first), itself) << first;
}

TEST_F(MembershipTest, NodeThatLeavesCleanlyIsUnlinkedWithoutFencing) {
  start_all();
  cluster.leave(2);
  cluster.settle();
  EXPECT_EQ(cluster.log_text(), "leave 2 1-2 3-2 ");
}

TEST_F(MembershipTest, LostNodeIsUnlinkedAfterFencing) {
  start_all();
  cluster.isolate(2);
  cluster.settle();
  const size_t dead = position(cluster, "dead 2");
  EXPECT_LT(position(cluster, "1!2"), dead);
  EXPECT_GT(position(cluster, "1-2"), dead);
  EXPECT_GT(position(cluster, "3-2"), dead);
  EXPECT_EQ(std::count(cluster.log.begin(), cluster.log.end(), "3!2"), 0) << "only the lowest node fences";
}

TEST_F(MembershipTest, FailedFencingRemovesNoLink) {
  start_all();
  cluster.fencing_works = false;
  cluster.isolate(2);
  for (int i = 0; i < 500; ++i) cluster.step();
  EXPECT_EQ(cluster.node(1).links, set_of({1, 2, 3}));
  EXPECT_GT(std::count(cluster.log.begin(), cluster.log.end(), "1!2"), 3) << "fencing is retried";
  cluster.fencing_works = true;
  cluster.settle();
  EXPECT_EQ(cluster.node(1).links, set_of({1, 3}));
}

TEST_F(MembershipTest, NextNodeFencesIfTheLowestNodeFails) {
  start_all();
  cluster.cannot_fence = 1;
  cluster.isolate(2);
  cluster.settle();
  EXPECT_GE(std::count(cluster.log.begin(), cluster.log.end(), "1!2"), 3);
  EXPECT_GT(position(cluster, "dead 2"), position(cluster, "3!2"));
  EXPECT_EQ(cluster.node(1).links, set_of({1, 3}));
  EXPECT_EQ(cluster.node(3).links, set_of({1, 3}));
}

TEST_F(MembershipTest, NoFencingAndNoJoinWithoutQuorum) {
  start_all();
  cluster.quorate = false;
  cluster.node(1).protocol->on_quorum_change(false, {});
  cluster.node(3).protocol->on_quorum_change(false, {});
  cluster.crash(2);
  cluster.settle();
  EXPECT_EQ(cluster.log_text(), "kill 2 ");
  cluster.power_on(2);
  cluster.settle();
  EXPECT_FALSE(cluster.node(2).uses_volume());
}

TEST_F(MembershipTest, NoJoinWhileANodeIsLost) {
  start_all();
  cluster.leave(3);
  cluster.settle();
  cluster.fencing_works = false;
  cluster.isolate(2);
  cluster.start(3);
  for (int i = 0; i < 300; ++i) cluster.step();
  EXPECT_FALSE(cluster.node(3).uses_volume());
  cluster.fencing_works = true;
  cluster.settle();
  EXPECT_TRUE(cluster.node(3).uses_volume());
}

TEST_F(MembershipTest, NodeCannotRejoinDuringItsRecovery) {
  start_all();
  cluster.crash(2);
  cluster.settle();
  cluster.log.clear();
  cluster.node(1).recovering.set(2);
  cluster.node(1).protocol->tick({});
  cluster.power_on(2);
  for (int i = 0; i < 4; ++i) cluster.step();
  EXPECT_EQ(std::count(cluster.log.begin(), cluster.log.end(), "1+2"), 0);
  cluster.settle();
  EXPECT_TRUE(cluster.node(2).uses_volume());
}

TEST_F(MembershipTest, RestartedWatchKeepsItsMembership) {
  SimulatedCluster with_timeout(3, 1, {});
  for (const uint32_t node : {1U, 2U, 3U}) with_timeout.start(node);
  with_timeout.settle();
  with_timeout.log.clear();
  with_timeout.kill_watch(2);
  with_timeout.start(2);
  with_timeout.settle();
  EXPECT_EQ(with_timeout.log_text(), "kill 2 start 2 ") << "no link changes and no node is fenced";
  ASSERT_TRUE(with_timeout.node(2).protocol);
  EXPECT_TRUE(with_timeout.node(2).protocol->is_member());
}

TEST_F(MembershipTest, RestartedWatchLearnsWhichNodesLeft) {
  SimulatedCluster with_timeout(3, 1, {});
  for (const uint32_t node : {1U, 2U, 3U}) with_timeout.start(node);
  with_timeout.settle();
  with_timeout.kill_watch(1);
  with_timeout.leave(3);
  with_timeout.log.clear();
  with_timeout.start(1);
  with_timeout.settle();
  EXPECT_EQ(with_timeout.log_text(), "start 1 2-3 1-3 ");
}

TEST_F(MembershipTest, JoinRequestEndsThePreviousIncarnation) {
  start_all();
  cluster.fencing_works = false;
  cluster.crash(2);
  for (int i = 0; i < 50; ++i) cluster.step();
  cluster.power_on(2);
  cluster.settle();
  EXPECT_LT(position(cluster, "1-2"), position(cluster, "1+2"));
  EXPECT_TRUE(cluster.node(2).uses_volume());
}

TEST_F(MembershipTest, LateFenceResultDoesNotRemoveANewIncarnation) {
  start_all();
  cluster.crash(2);
  for (int i = 0; i < 3; ++i) cluster.step();  // fencing has been requested
  cluster.fencing_works = false;
  cluster.power_on(2);
  for (int i = 0; i < 200; ++i) cluster.step();
  ASSERT_TRUE(cluster.node(2).uses_volume());
  cluster.node(1).protocol->on_fence_result(2, 2, true, {});  // the result arrives late
  cluster.settle();
  EXPECT_TRUE(cluster.node(1).links.test(2));
}

// Nodes 1 to 3 share one volume, and nodes 1 and 2 share another. Each volume is a separate simulation.
TEST(MembershipOfVolumes, NodeThatWatchesOtherVolumesIsNotFenced) {
  SimulatedCluster first(3, 1, {});
  SimulatedCluster second(3, 1, {});
  for (const uint32_t node : {1U, 2U, 3U}) first.start(node);
  for (const uint32_t node : {1U, 2U}) second.start(node);
  second.start_for_other_volumes(3);
  first.settle();
  second.settle();
  for (const uint32_t node : {1U, 2U}) {
    EXPECT_EQ(first.node(node).links, set_of({1, 2, 3})) << first.log_text();
    EXPECT_EQ(second.node(node).links, set_of({1, 2})) << second.log_text();
  }
  EXPECT_TRUE(second.node(3).alive) << second.log_text();
  for (const SimulatedCluster* cluster : {&first, &second})
    EXPECT_EQ(cluster->log_text().find("!"), std::string::npos) << cluster->log_text();
}

TEST(MembershipOfVolumes, NodeThatLeftWhileTheOnlyOtherWatchWasDownIsNotFenced) {
  SimulatedCluster cluster(2, 1, {.rejoin = Milliseconds(10'000)});
  for (const uint32_t node : {1U, 2U}) cluster.start(node);
  cluster.settle();
  ASSERT_EQ(cluster.node(1).links, set_of({1, 2})) << cluster.log_text();
  cluster.kill_watch(1);
  cluster.leave(2);
  cluster.start_for_other_volumes(2);
  cluster.log.clear();
  cluster.start(1);
  cluster.settle();
  EXPECT_EQ(cluster.log_text(), "start 1 1-2 ");
}

TEST(MembershipOfVolumes, NodeWithoutAWatchIsFencedBeforeTheFirstJoin) {
  SimulatedCluster cluster(2, 1);
  cluster.start(1);
  cluster.settle();
  EXPECT_LT(position(cluster, "dead 2"), position(cluster, "1+1"));
}

TEST(MembershipOfVolumes, MemberIsFencedIfItsWatchNoLongerHandlesTheVolume) {
  SimulatedCluster cluster(2, 1);
  cluster.start(2);
  cluster.node(2).links.set(2);
  cluster.kill_watch(2);
  cluster.start_for_other_volumes(2);
  cluster.start(1);
  cluster.settle();
  EXPECT_LT(position(cluster, "dead 2"), position(cluster, "1+1"));
}

TEST(MembershipOfOneNode, JoinsOnlyAfterItsOwnJoinRequestIsDelivered) {
  SimulatedCluster cluster(1, 1);
  cluster.start(1);
  cluster.step();
  EXPECT_FALSE(cluster.node(1).uses_volume())
      << "another node may join the group before the join request is delivered";
  cluster.step();
  EXPECT_TRUE(cluster.node(1).uses_volume());
}

// Applies random faults in random order. At the end, all nodes must be members on all nodes.
TEST(MembershipRandom, NeverUnlinksALiveMemberAndConverges) {
  for (uint32_t seed = 1; seed <= 150; ++seed) {
    constexpr uint32_t kNodes = 4;
    SimulatedCluster cluster(kNodes, seed,
                             {.rejoin = Milliseconds(seed % 2 == 0 ? 0 : 300), .startup = Milliseconds(500)});
    cluster.sometimes_busy = seed % 3 == 0;
    for (int round = 0; round < 120; ++round) {
      const uint32_t number = 1 + static_cast<uint32_t>(cluster.random() % kNodes);
      SimulatedCluster::Node& node = cluster.node(number);
      const auto chance = cluster.random() % 10;
      if (!node.alive) {
        if (chance < 6) {
          cluster.power_on(number);
        } else if (chance == 6) {
          cluster.node(number).alive = true;
          cluster.start_for_other_volumes(number);
        }
      } else if (!node.reachable) {
        // stays isolated until it is fenced
      } else if (!node.protocol) {
        if (chance < 2) {
          cluster.start_for_other_volumes(number);
        } else {
          cluster.start(number);
        }
      } else if (chance == 0) {
        cluster.crash(number);
      } else if (chance == 1) {
        cluster.isolate(number);
      } else if (chance == 2) {
        cluster.leave(number);
      } else if (chance == 3) {
        cluster.kill_watch(number);
      } else if (chance == 4) {
        cluster.node(number).recovering.set(1 + cluster.random() % kNodes);
      }
      for (auto steps = cluster.random() % 12; steps > 0; --steps) cluster.step();
      if (testing::Test::HasFailure()) FAIL() << "seed " << seed;
    }
    for (int round = 0; round < 20; ++round) {
      cluster.settle();
      for (uint32_t number = 1; number <= kNodes; ++number)
        if (!cluster.node(number).alive) {
          cluster.power_on(number);
        } else if (cluster.node(number).reachable && !cluster.node(number).protocol) {
          cluster.start(number);
        } else if (!cluster.node(number).reachable && !cluster.is_linked_by_others(number)) {
          cluster.start(number);  // the partition heals
        }
    }
    cluster.settle();
    for (uint32_t number = 1; number <= kNodes; ++number)
      ASSERT_EQ(cluster.node(number).links, set_of({1, 2, 3, 4}))
          << "node " << number << ", seed " << seed << ": " << cluster.log_text();
  }
}

}  // namespace
}  // namespace o2member

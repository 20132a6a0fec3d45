// SPDX-License-Identifier: GPL-2.0-or-later
#include "volume_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>

#include "failure.h"
#include "test/fake_host.h"
#include "watch.h"

namespace o2member {
namespace {

/// As far as it goes without corosync. Node "far" is in corosync's list and could not be made in configfs.
class VolumeWatchTest : public testing::Test {
 protected:
  FakeHost host{Names{"node1", "node2"}, "node1"};
  ClusterNodes nodes{
      .cluster = "lab",
      .nodes = {{"node1", 1, "10.77.0.1"}, {"node2", 2, "10.77.0.2"}, {"far", 9, "far.example"}},
      .own = 1};
  SharedFences fences{"test far ="};
  WatchGroup watches{host, [](uint32_t, const Inquiry&) {}};
  VolumeWatch watch{host,    fences,
                    watches, ClusterTree::find(host, kRoot, "lab"),
                    kUuid,   {.lost = Milliseconds(0), .startup = Milliseconds(0)}};
};

TEST_F(VolumeWatchTest, WhoIsNotMadeInConfigfsIsFencedByItsNameInCorosync) {
  watch.prepare_names(nodes);
  EXPECT_EQ(numbers_of(nodes).count(), 3U);
  EXPECT_TRUE(watch.fence(9, 1, {}));
  EXPECT_FALSE(watch.fence(7, 2, {})) << "nobody knows its name";
  EXPECT_FALSE(watch.link(9)) << "and it blocks whoever has to link it";
  EXPECT_TRUE(watch.needs_names());
}

TEST_F(VolumeWatchTest, AListThatCannotBeRightIsRefused) {
  nodes.own = 3;
  EXPECT_THROW(watch.prepare_names(nodes), Failure);
  nodes.own = 1;
  nodes.nodes.push_back({"too-many", 255, ""});
  EXPECT_THROW(watch.prepare_names(nodes), Failure);
  nodes.nodes.clear();
  EXPECT_THROW(watch.prepare_names(nodes), Failure) << "nobody would be doubted";
}

TEST_F(VolumeWatchTest, ARegionThatAFailedMountHasRemovedIsMadeAgain) {
  watch.prepare_names(nodes);
  EXPECT_TRUE(watch.link(2));
  EXPECT_EQ(host.members(), Names{"node2"});
  EXPECT_FALSE(watch.link(2)) << "a link that is there already may be of an earlier life";
}

TEST_F(VolumeWatchTest, ARenamedNodeIsFencedByItsNewName) {
  nodes.nodes = {{"node1", 1, ""}, {"far", 2, ""}};
  watch.prepare_names(nodes);
  ASSERT_TRUE(watch.fence(2, 1, {}));
  pollfd ready{fences.descriptor(), POLLIN, 0};
  ASSERT_EQ(::poll(&ready, 1, 60'000), 1);
  SharedFences::Result result{};
  EXPECT_TRUE(fences.next(result) && result.success);
}

TEST_F(VolumeWatchTest, NobodyIsLinkedWhileAnotherVolumeHasItsOldLink) {
  VolumeWatch second(host, fences, watches, ClusterTree::find(host, kRoot, "lab"), std::string(32, 'F'), {},
                     [&](uint32_t node) { return watch.core().unconfirmed().test(node); });
  second.prepare_names(nodes);
  watch.core().begin(NodeSet(0b110), numbers_of(nodes), 1);
  EXPECT_FALSE(second.link(2));
  watch.core().begin(NodeSet(0b010), numbers_of(nodes), 1);
  EXPECT_TRUE(second.link(2));
  EXPECT_TRUE(second.link(1));
}

TEST(WatchPatience, FollowsTheTokenUnlessItIsGiven) {
  WatchOptions options;
  EXPECT_EQ(options.patience_with(Milliseconds(10'000)).lost.count(), 10'000);
  EXPECT_EQ(options.patience_with(Milliseconds(1000)).lost.count(), 2000);
  options.patience_given = true;
  EXPECT_EQ(options.patience_with(Milliseconds(10'000)).lost.count(), 2000);
}

}  // namespace
}  // namespace o2member

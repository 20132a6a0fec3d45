// SPDX-License-Identifier: GPL-2.0-or-later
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
  ASSERT_TRUE(is_readable_in_a_minute(fences.descriptor()));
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

TEST(ProcessGroupTest, CorosyncIsAskedAgainWhileItIsBusyAndNotForEver) {
  FakeHost host;
  int asked = 0;
  const auto third = [&] { return ++asked < 3 ? CS_ERR_TRY_AGAIN : CS_OK; };
  EXPECT_EQ(insist(host, Milliseconds(1000), third), CS_OK);
  EXPECT_EQ(asked, 3);
  EXPECT_EQ(insist(host, Milliseconds(1000), [] { return CS_ERR_TRY_AGAIN; }), CS_ERR_TRY_AGAIN);
  EXPECT_EQ(insist(host, Milliseconds(1000), [] { return CS_ERR_LIBRARY; }), CS_ERR_LIBRARY);
}

TEST(WatchInquiry, SurvivesTheWire) {
  const Inquiry sent{.type = Inquiry::Type::answer,
                     .number = 0x1122334455667788,
                     .uuid = "0123456789ABCDEF0123456789ABCDEF"};
  const Inquiry::Bytes bytes = sent.encode();
  Inquiry got;
  ASSERT_TRUE(Inquiry::decode(bytes.data(), bytes.size(), got));
  EXPECT_EQ(got.type, sent.type);
  EXPECT_EQ(got.number, sent.number);
  EXPECT_EQ(got.uuid, sent.uuid);
  EXPECT_FALSE(Inquiry::decode(bytes.data(), bytes.size() - 1, got));
  for (const size_t wrong : {0U, 4U, 13U}) {
    Inquiry::Bytes other = bytes;
    other[wrong] = '/';
    EXPECT_FALSE(Inquiry::decode(other.data(), other.size(), got)) << wrong;
  }
}

TEST(NodeSourceTest, OnlyAKeyThatDoesNotExistEndsTheList) {
  EXPECT_TRUE(is_there(CS_OK, "nodelist.node.1.nodeid"));
  EXPECT_FALSE(is_there(CS_ERR_NOT_EXIST, "nodelist.node.1.nodeid"));
  for (const cs_error_t error : {CS_ERR_TRY_AGAIN, CS_ERR_LIBRARY, CS_ERR_NO_MEMORY, CS_ERR_TIMEOUT})
    EXPECT_THROW(is_there(error, "nodelist.node.1.nodeid"), Failure) << error;
}

}  // namespace
}  // namespace o2member

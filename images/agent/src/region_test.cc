// SPDX-License-Identifier: GPL-2.0-or-later
#include "region.h"

#include "test/fake_host.h"
#include "volume.h"

namespace o2member {
namespace {

class RegionTest : public testing::Test {
 protected:
  FakeHost host;
  const ConfigfsCluster tree = ConfigfsCluster::find(host, kRoot, "lab");
  Region region{host, tree, kUuid};
  const std::string path = std::string(kRoot) + "/lab/heartbeat/" + kUuid;
};

TEST_F(RegionTest, UnreadableLinksThrow) {
  host.add_links({"node1", "node2"});
  for (const std::string& what : {path, path + "/node2"}) {
    host.unreadable = {{what, EMFILE}};
    EXPECT_THROW(region.links(), Failure) << what;
    EXPECT_THROW(region.adopt_existing_links(), Failure) << what;
  }
  host.unreadable.clear();
  EXPECT_EQ(region.members(), (Names{"node1", "node2"}));
}

TEST_F(RegionTest, TakeOverCreatesTheRegionOrKeepsItsLinks) {
  EXPECT_TRUE(region.adopt_existing_links().empty());
  EXPECT_TRUE(host.region_exists());
  host.add_links({"node1", "node2"});
  EXPECT_EQ(region.adopt_existing_links().size(), 2U);
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
}

TEST_F(RegionTest, TakeOverFailsIfTheRegionIsInUseWithoutTheLocalLink) {
  host.add_links({"node2"});
  host.domains = {kUuid};
  EXPECT_THROW(region.adopt_existing_links(), Failure);
  EXPECT_EQ(host.members(), Names{"node2"});
}

TEST_F(RegionTest, RecordsTheLinkTimeUntilTheMemberIsRemoved) {
  const Clock::time_point begun{Milliseconds(5000)};
  Region later(host, tree, kUuid, begun);
  host.add_links({"node3"});
  later.join({"node2", "node3"});
  const Timestamps both = {{"node1", begun}, {"node2", begun}};
  EXPECT_EQ(region.member_link_times(), both) << "node3 was linked by another tool and has no recorded time";
  later.remove("node2");
  host.add_links({"node2"});
  EXPECT_FALSE(region.member_link_times().contains("node2"));
}

TEST_F(RegionTest, UnreadableNodeNumberThrows) {
  host.unreadable = {{std::string(kRoot) + "/lab/node/node2/num", ENOMEM}};
  EXPECT_THROW(ConfigfsCluster::find(host, kRoot, "lab"), Failure);
}

using VolumeRead = RegionTest;

TEST_F(VolumeRead, UuidIsUppercaseHexadecimal) {
  const auto volume = Volume::read(host, "/dev/shared0");
  ASSERT_TRUE(volume);
  EXPECT_EQ(volume->uuid, kUuid);
  EXPECT_EQ(volume->cluster, "lab");
}

TEST_F(VolumeRead, IgnoresAnOldSuperblockOfAnotherBlockSize) {
  host.superblocks["/dev/shared0"] = Superblock{.block_bits = 9}.bytes();
  EXPECT_FALSE(Volume::read(host, "/dev/shared0"));
  host.superblocks["/dev/shared0"] = std::string(512, '\0');
  EXPECT_FALSE(Volume::read(host, "/dev/shared0"));
}

TEST_F(VolumeRead, AClusterNameMayFillItsField) {
  host.superblocks["/dev/shared0"] = Superblock{.cluster = "sixteencharsname"}.bytes();
  EXPECT_EQ(Volume::read(host, "/dev/shared0")->cluster, "sixteencharsname");
}

}  // namespace
}  // namespace o2member

// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/storage.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "base/files/paths.h"
#include "storage/volume_devices.h"
#include "storage/volume_image.h"

namespace o2lab {
namespace storage_test {

using testing::HasSubstr;

TEST(StorageTable, RefusesWhatASetUpCannotDo) {
  EXPECT_EQ(storage_error("raid", "o2cb", ""),
            "\"raid\" is not a storage set-up: use plain, multipath, lvm, 4k, growing");
  EXPECT_EQ(storage_error("lvm", "o2cb", ""),
            "the storage lvm does not work on the stack o2cb: use the stack dlm or controld");
  EXPECT_EQ(storage_error("lvm", "dlm", "-b 512"), "");
  for (const char* small : {"-b 1024", "-C 65536 -b1k", "--block-size 1K", "-b 4096 --block-size=1024"})
    EXPECT_THAT(storage_error("4k", "o2cb", small), HasSubstr("blocks of 1024 bytes are smaller")) << small;
  for (const char* fine : {"", "-b 4k", "-b 512 -b 4096", "-C 4096 -N 2", "-b"})
    EXPECT_EQ(storage_error("4k", "o2cb", fine), "") << fine;
}

TEST(StorageTable, SuffixOfAVariantCanBeSplitOff) {
  for (const char* name : {"A.B", "A.B/dlm", "A.B/dlm_gfs2", "A.B_c"}) {
    EXPECT_EQ(split_storage_suffix(name).storage, "") << name;
    const StorageVariantName split = split_storage_suffix(with_storage_suffix(name, "lvm"));
    EXPECT_EQ(split.case_name, name);
    EXPECT_EQ(split.storage, "lvm");
  }
  EXPECT_EQ(split_storage_suffix("A.On_lvm").storage, "") << "only a variant has a suffix";
  EXPECT_TRUE(is_case_or_variant_of("A.B/dlm_lvm", "A.B/dlm"));
  EXPECT_TRUE(is_case_or_variant_of("A.B/dlm_lvm", "A.B"));
  EXPECT_FALSE(is_case_or_variant_of("A.B/dlm_gfs2", "A.B/dlm"));
}

Event event_at(int seconds, int node, const EventType& type,
               nlohmann::json fields = nlohmann::json::object()) {
  return Event{
      TimePoint() + std::chrono::seconds(seconds), node, type.source, type.kind, std::move(fields), 0};
}

Event announcement(int seconds, int node, const char* device, const char* volume) {
  return event_at(seconds, node, event_type::kTraceMarker, {{"volume_device", device}, {"volume", volume}});
}

TEST(VolumeDevices, OnlyScsiDisksAreVolumesWithoutAnAnnouncement) {
  const VolumeDevices devices({event_at(0, 1, event_type::kPowerOn)});
  const Event event = event_at(5, 1, event_type::kConsoleLine);
  EXPECT_EQ(devices.volume_of(event, "8:0"), 0);
  EXPECT_EQ(devices.volume_of(event, "8:17"), 1);
  for (const char* other : {"254:0", "254:1", "7:0", "88:0", "8:", ""})
    EXPECT_EQ(devices.volume_of(event, other), std::nullopt) << other;
}

TEST(VolumeDevices, AnAnnouncementHoldsForOneBootOfOneNode) {
  const VolumeDevices devices({event_at(0, 1, event_type::kPowerOn), event_at(0, 2, event_type::kPowerOn),
                               announcement(1, 1, "254:0", "0"), announcement(1, 1, "254:1", "1"),
                               announcement(1, 2, "254:0", "1"), event_at(10, 1, event_type::kPowerOn),
                               announcement(11, 1, "254:1", "0"), announcement(16, 2, "254:0", "0"),
                               event_at(20, 1, event_type::kPowerOn)});
  const auto volume = [&](int seconds, int node, const char* device) {
    return devices.volume_of_heartbeat(event_at(seconds, node, event_type::kHeartbeat, {{"dev", device}}));
  };
  EXPECT_EQ(volume(5, 1, "254:0"), 0);
  EXPECT_EQ(volume(5, 1, "254:1"), 1);
  EXPECT_EQ(volume(5, 1, "8:16"), std::nullopt) << "the second path of volume 0 is not volume 1";
  EXPECT_EQ(volume(15, 2, "254:0"), 1);
  EXPECT_EQ(volume(15, 1, "254:1"), 0);
  EXPECT_EQ(volume(15, 1, "254:0"), std::nullopt);
  EXPECT_EQ(volume(17, 2, "254:0"), 0) << "announced again";
  EXPECT_EQ(volume(25, 1, "8:16"), 1) << "a later case has plain disks";
}

TEST(VolumeImage, StartsAtTheOffsetAndLeavesNothingBehind) {
  constexpr uint64_t kOffset = 1 << 20, kLater = 3 << 20;
  const fs::path dir = make_runtime_dir();
  {
    const SharedDisk disk(dir / "shared0.img", 8 << 20);
    {
      std::fstream file(disk.path(), std::ios::in | std::ios::out | std::ios::binary);
      file.seekp(kOffset - 1) << "LV";
      file.seekp(kOffset + kLater) << "x";
    }
    EXPECT_EQ(VolumeImage(disk, 0).path(), disk.path());
    const VolumeImage image(disk, kOffset);
    EXPECT_EQ(image.path().filename(), "shared0.img");
    EXPECT_EQ(fs::file_size(image.path()), disk.size() - kOffset);
    EXPECT_EQ(image.disk().read(0, 1).front(), std::byte{'V'});
    EXPECT_EQ(image.disk().read(kLater, 1).front(), std::byte{'x'});
  }
  EXPECT_TRUE(fs::is_empty(dir));
  fs::remove_all(dir);
}

}  // namespace storage_test
}  // namespace o2lab

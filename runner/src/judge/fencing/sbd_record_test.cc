// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/sbd_record.h"

#include <gtest/gtest.h>

#include <string>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"

namespace o2lab {
namespace sbd_record_test {

/// A sector as written by sbd 1.5; the bytes come from a recorded run.
DiskRequest sector(uint64_t number, const std::string& bytes, int64_t at_ms) {
  DiskRequest out;
  out.kind = DiskRequest::Kind::write;
  out.offset = number * 512;
  out.length = 512;
  out.content.resize(512);
  for (size_t i = 0; i < bytes.size(); ++i) out.content[i] = static_cast<std::byte>(bytes[i]);
  out.at = from_ns(at_ms * 1'000'000);
  out.finished = from_ns((at_ms + 1) * 1'000'000);
  return out;
}

/// A header with sectors of 512 bytes and msgwait 30 s.
DiskRequest header(int64_t at_ms) {
  return sector(
      0, std::string("SBD_SBD_\x02\xff\0\0\0\0\x02\0\0\0\0\x0f\0\0\0\x02\0\0\0\x01\0\0\0\x1e\x01\xd5", 34),
      at_ms);
}
DiskRequest slot(uint64_t index, const std::string& name, int64_t at_ms) {
  return sector(1 + 2 * index, '\x01' + name, at_ms);
}
DiskRequest mail(uint64_t index, char kind, const std::string& from, int64_t at_ms) {
  return sector(2 + 2 * index, kind + from, at_ms);
}

TEST(SbdRecord, ReadsMessagesWithSenderReceiverAndTime) {
  const DiskRecord record{
      {{1, 1}, {header(10), slot(0, "node1", 20), mail(1, 2, "node1", 40)}},
      {{2, 1}, {slot(1, "node2", 30), mail(1, 0, "", 35)}},
      {{1, 0}, {mail(1, 2, "node1", 50)}},
  };
  const auto found = sbd_messages(record);
  ASSERT_EQ(found.size(), 1U) << "the first volume is no sbd disk, and an empty mailbox is no message";
  EXPECT_EQ(found[0].from, 1);
  EXPECT_EQ(found[0].to, 2);
  EXPECT_EQ(found[0].kind, SbdMessage::Kind::reset);
  EXPECT_TRUE(found[0].is_fatal());
  EXPECT_EQ(found[0].written_at, from_ns(41'000'000));
  EXPECT_EQ(found[0].assumed_obeyed_at, from_ns(30'041'000'000));
}

/// A node reads a mailbox.
DiskRequest mailbox_read(uint64_t index, int64_t at_ms) {
  DiskRequest out = sector(2 + 2 * index, "", at_ms);
  out.kind = DiskRequest::Kind::read;
  out.content.clear();
  return out;
}

TEST(SbdRecord, FindsWhenTheReceiverReadsAMessage) {
  const DiskRecord record{
      {{1, 1}, {header(10), mail(1, 2, "node1", 40), mailbox_read(1, 50)}},
      {{2, 1},
       {slot(1, "node2", 30), mailbox_read(1, 35), mailbox_read(0, 55), mailbox_read(1, 60),
        mailbox_read(1, 70)}},
      {{2, 0}, {mailbox_read(1, 45)}},
  };
  const auto found = sbd_messages(record);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].first_read_at, from_ns(61'000'000))
      << "reads by the sender, of other sectors and of other disks do not count";
}

TEST(SbdRecord, OverwrittenMessageIsNotRead) {
  const DiskRecord record{
      {{1, 1}, {header(10), mail(1, 2, "node1", 40), mail(1, 0, "", 50)}},
      {{2, 1}, {slot(1, "node2", 30), mailbox_read(1, 60)}},
  };
  const auto found = sbd_messages(record);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_FALSE(found[0].first_read_at);
}

TEST(SbdRecord, MessageTakesEffectOnlyAfterMsgwait) {
  const DiskRecord record{{{1, 0}, {header(1), slot(1, "node2", 2), mail(1, 2, "node1", 40)}}};
  EXPECT_EQ(sbd_events(record, from_ns(30'040'000'000)).size(), 1U);
  const auto events = sbd_events(record, from_ns(30'041'000'000));
  ASSERT_EQ(events.size(), 2U);
  EXPECT_EQ(events[0].node, 2);
  EXPECT_EQ(events[0].kind, "message");
  EXPECT_EQ(events[0].fields, (nlohmann::json{{"from", 1}, {"what", "reset"}, {"kills", true}}));
  EXPECT_EQ(events[1].kind, "counts");
  EXPECT_EQ(events[1].at, from_ns(30'041'000'000));
}

TEST(SbdRecord, TestAndExitDoNotKill) {
  const DiskRecord record{{{1, 0},
                           {header(1), slot(0, "node7", 2), mail(0, 1, "node1", 3), mail(0, 4, "node1", 4),
                            mail(0, 3, "node1", 5), mail(0, 9, "node1", 6)}}};
  const auto found = sbd_messages(record);
  ASSERT_EQ(found.size(), 3U) << "9 is no valid message";
  EXPECT_FALSE(found[0].is_fatal());
  EXPECT_FALSE(found[1].is_fatal());
  EXPECT_TRUE(found[2].is_fatal());
  EXPECT_EQ(found[2].to, 7);
}

TEST(SbdRecord, IgnoresFailedAndPendingWrites) {
  DiskRequest failed = mail(0, 2, "node1", 3);
  failed.error = "EIO";
  DiskRequest held = mail(0, 2, "node1", 4);
  held.finished.reset();
  EXPECT_TRUE(sbd_messages({{{1, 0}, {header(1), slot(0, "node2", 2), failed, held}}}).empty());
}

TEST(SbdRecord, ReformattedDiskIsNotAnSbdDisk) {
  DiskRequest other = sector(0, "", 3);
  other.content.clear();
  other.length = 1 << 20;
  EXPECT_TRUE(
      sbd_messages({{{1, 0}, {header(1), slot(0, "node2", 2), other, mail(0, 2, "node1", 4)}}}).empty());
}

TEST(SbdRecord, IgnoresWritesBeyondTheSlots) {
  EXPECT_TRUE(sbd_messages({{{1, 0}, {header(1), mail(255, 2, "node1", 4)}}}).empty());
}

TEST(SbdRecord, RecognisesSbdDisk) {
  const TemporaryDir dir(fs::temp_directory_path());
  const fs::path disk = dir.path() / "shared1.img";
  EXPECT_FALSE(is_sbd_disk(disk)) << "there is no such file";
  write_file(disk, std::string(512, '\0'));
  EXPECT_FALSE(is_sbd_disk(disk));
  write_file(disk, "SBD_SBD_\x02");
  EXPECT_TRUE(is_sbd_disk(disk));
}

}  // namespace sbd_record_test
}  // namespace o2lab

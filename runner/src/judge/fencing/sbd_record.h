// SPDX-License-Identifier: GPL-2.0-or-later
// Reconstructs the fencing messages of sbd(8) from the recorded disk requests.
#pragma once

#include <optional>
#include <vector>

#include "base/event_log.h"
#include "judge/fencing/disk_record.h"

namespace o2lab {

/// A message that one node wrote to another node's mailbox on an sbd(8) disk, reconstructed from the disk
/// request logs.
struct SbdMessage {
  /// The message types of sbd, with their on-disk values.
  enum class Kind { test = 1, reset = 2, off = 3, exit = 4, crashdump = 5 };
  /// The node numbers of the sender and the receiver. `to` is derived from the name in the sbd slot, and is 0
  /// if no node of the lab has that name.
  int from = 0, to = 0;
  Kind kind = Kind::test;
  TimePoint written_at;  ///< when the write of the message reached the disk
  /// The time from which the sender may assume that the receiver has obeyed the message. It is the time of
  /// the write plus the msgwait timeout in the sbd header.
  TimePoint assumed_obeyed_at;
  std::optional<TimePoint> first_read_at;  ///< when the receiver first read the message

  /// True if the receiver must stop when it reads the message.
  bool is_fatal() const { return kind == Kind::reset || kind == Kind::off || kind == Kind::crashdump; }
};

/// How much too early the sender of an sbd message may consider the msgwait timeout expired. The sender waits
/// by its own clock, which gains up to 0.7 s in 30 s on a busy host.
inline constexpr Duration kMaxSbdSenderClockDrift = std::chrono::seconds(1);

const char* name_of(SbdMessage::Kind kind);

/// Returns all messages on all volumes, oldest first. A volume counts as an sbd disk from the write of its
/// header ("sbd create") until something else overwrites it. Layout in sectors: the header, then for each
/// node a slot (in use, name) and a mailbox (message, name of the sender).
std::vector<SbdMessage> sbd_messages(const DiskRecord& record);

/// Converts the sbd messages to events of source "sbd" on the receiving node. An event of kind "message"
/// marks when a message reached the disk. An event of kind "counts" marks when the sender may assume that the
/// message was obeyed, and is omitted if that time is after `now`. The events have the fields "from", "what"
/// and "kills".
std::vector<Event> sbd_events(const DiskRecord& record, TimePoint now);

/// True if the disk starts with an sbd header, so has no OCFS2 volume.
bool is_sbd_disk(const fs::path& disk);

}  // namespace o2lab

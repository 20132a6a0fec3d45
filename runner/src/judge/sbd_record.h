// SPDX-License-Identifier: GPL-2.0-or-later
// Reconstructs the fencing messages of sbd(8) from the recorded disk requests.
#pragma once

#include <optional>
#include <vector>

#include "base/event_log.h"
#include "judge/disk_record.h"

namespace o2lab {

/// A message that one node wrote to another's mailbox on an sbd(8) disk, as recorded by the disk paths.
struct SbdMessage {
  enum class Kind { test = 1, reset = 2, off = 3, exit = 4, crashdump = 5 };  ///< values as on the disk
  int from = 0, to = 0;  ///< node numbers; `to` comes from the slot name, 0 if that is no node of the lab
  Kind kind = Kind::test;
  TimePoint at;  ///< when it reached the disk
  /// When the sender may assume that it was obeyed: after msgwait from the disk header.
  TimePoint takes_effect;
  std::optional<TimePoint> read;  ///< when `to` first read it

  /// True if the receiver must stop when it reads the message.
  bool kills() const { return kind == Kind::reset || kind == Kind::off || kind == Kind::crashdump; }
};

/// How much earlier than `takes_effect` a sender may act. The sender waits by its own clock, which gains up
/// to 0.7 s in 30 s on a busy host.
inline constexpr Duration kSbdClockGain = std::chrono::seconds(1);

const char* name_of(SbdMessage::Kind kind);

/// Returns all messages on all volumes, oldest first. A volume counts as an sbd disk from the write of its
/// header ("sbd create") until something else overwrites it. Layout in sectors: the header, then for each
/// node a slot (in use, name) and a mailbox (message, name of the sender).
std::vector<SbdMessage> sbd_messages(const DiskRecord& record);

/// Returns the messages as events of source sbd for the receiving node. The kind `message` marks when a
/// message reached the disk. The kind `counts` marks when the sender may rely on it, and is omitted if that
/// is after `now`. Fields: {"from", "what", "kills"}.
std::vector<Event> sbd_events(const DiskRecord& record, TimePoint now);

/// True if the disk starts with an sbd header, so has no OCFS2 volume.
bool is_sbd_disk(const fs::path& disk);

}  // namespace o2lab

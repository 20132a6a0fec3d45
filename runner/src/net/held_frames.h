// SPDX-License-Identifier: GPL-2.0-or-later
// The queue of frames that the switch delays.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"

namespace o2lab {

/// A delayed Ethernet frame. `from` and `to` are the indexes of its source and destination switch ports.
struct HeldFrame {
  size_t from = 0;
  size_t to = 0;
  std::vector<std::byte> bytes;
};

/// Delayed frames, and a timerfd that becomes readable when the first of them is due. Frames with the same
/// due time keep their order.
class HeldFrames {
 public:
  /// Due time, and a sequence number for frames with the same due time.
  using Id = std::pair<TimePoint, uint64_t>;

  HeldFrames();
  int fd() const { return timer_.get(); }

  Id add(TimePoint due, HeldFrame frame);
  /// Changes the due time. The frame is sent after other frames with the same due time.
  Id move(Id id, TimePoint due);
  /// Removes a frame before it is due; the frame must exist.
  HeldFrame take(Id id);
  /// Removes and returns the next frame that is due at `now`; empty when there is none.
  std::optional<std::pair<Id, HeldFrame>> take_due(TimePoint now);
  /// Drops the frames between these two ports; returns their number.
  size_t drop(size_t from, size_t to);
  /// Sets the timerfd to the due time of the earliest frame. Call it after adding, moving or removing frames.
  void arm_timer();
  void arm() { arm_timer(); }  ///< earlier name
  /// Reads the timer after it has expired.
  void acknowledge_timer();
  void acknowledge() { acknowledge_timer(); }  ///< earlier name

 private:
  std::map<Id, HeldFrame> frames_;
  uint64_t next_sequence_number_ = 0;
  UniqueFd timer_;
  std::optional<TimePoint> timer_expiry_;
};

}  // namespace o2lab

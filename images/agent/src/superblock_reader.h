// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "job_runner.h"
#include "volume.h"

namespace o2member {

/// The volumes of a watch whose superblocks are still to be read. A device may be missing, or hang whoever
/// reads it: it keeps no other back, nor the watch.
class SuperblockReader {
 public:
  struct Found {
    std::string name;  ///< as it was given
    Volume volume;
  };
  using Read = std::function<std::optional<Volume>(const std::string& device)>;

  /// Paths of devices, or UUIDs, which need no reading. `read` is called in a process of its own.
  SuperblockReader(const std::vector<std::string>& volumes, const Read& read);

  bool has_pending() const;
  int descriptor() const { return runner_.descriptor(); }
  /// Those that were read since the last look.
  std::vector<Found> update(Clock::time_point now);
  /// What was found there is of no use, and may be changed: it is read again a moment later.
  void retry(const std::string& name, Clock::time_point now);

 private:
  struct Device {
    std::string name;
    enum class State { unread, reading, read } state = State::unread;
    bool error_logged = false;
    Clock::time_point retry_at{};
  };
  /// What the helper passes on, one for each device.
  struct Superblock;
  static std::shared_ptr<Superblock[]> map_shared(size_t count);

  std::vector<Device> devices_;
  const std::shared_ptr<Superblock[]> superblocks_;
  JobRunner runner_;
};

}  // namespace o2member

// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the superblocks of the volumes given to `o2member watch` in the background.
#pragma once

#include "job_runner.h"
#include "volume.h"

namespace o2member {

/// Reads each device in its own process and retries until it succeeds. A missing or hung device therefore
/// blocks neither the other devices nor the watch.
class SuperblockReader {
 public:
  struct Found {
    std::string name;  ///< the value of --volume
    Volume volume;
  };
  using Read = std::function<std::optional<Volume>(const std::string& device)>;

  /// Each entry of `volumes` is a device path or a UUID. For a path, the function `read` is called in a child
  /// process to read the superblock. A UUID is used as it is.
  SuperblockReader(const std::vector<std::string>& volumes, const Read& read);

  bool has_unread_devices() const;
  int descriptor() const { return runner_.descriptor(); }
  /// Starts the reads that are due. Returns the volumes that were identified since the last call.
  std::vector<Found> update(Clock::time_point now);
  /// Schedules another read of a device's superblock. The caller uses this after it has rejected the
  /// superblock, because the administrator may fix the volume.
  void retry(const std::string& name, Clock::time_point now);

 private:
  struct Device {
    std::string name;
    enum class State { unread, reading, read } state = State::unread;
    bool error_logged = false;
    Clock::time_point retry_at{};
  };
  /// The result for one device, in memory shared with the child process.
  struct Superblock;
  static std::shared_ptr<Superblock[]> allocate_shared_superblocks(size_t count);

  std::vector<Device> devices_;
  const std::shared_ptr<Superblock[]> superblocks_;
  JobRunner runner_;
};

}  // namespace o2member

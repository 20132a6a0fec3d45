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

  /// Each of `volumes` is a device path, or a UUID that needs no read. `read` runs in a child process.
  SuperblockReader(const std::vector<std::string>& volumes, const Read& read);

  bool has_pending() const;
  int descriptor() const { return runner_.descriptor(); }
  /// Starts the reads that are due. Returns the volumes that were identified since the last call.
  std::vector<Found> update(Clock::time_point now);
  /// Reads a device again after a delay. Used if its superblock was rejected, which the user may fix.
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
  static std::shared_ptr<Superblock[]> map_shared(size_t count);

  std::vector<Device> devices_;
  const std::shared_ptr<Superblock[]> superblocks_;
  JobRunner runner_;
};

}  // namespace o2member

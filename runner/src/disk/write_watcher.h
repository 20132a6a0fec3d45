// SPDX-License-Identifier: GPL-2.0-or-later
// Decides about each write of one disk path before the write reaches the disk.
#pragma once

#include <functional>
#include <thread>

#include "base/fd.h"
#include "disk/disk_path.h"
#include "disk/watched_write.h"

namespace o2lab {

class WriteWatcher {
 public:
  /// `allows` is called on a thread of this object. A write fails if it returns false.
  WriteWatcher(DiskPath& path, std::function<bool(const WatchedWrite&)> allows);
  ~WriteWatcher();
  WriteWatcher(const WriteWatcher&) = delete;
  WriteWatcher& operator=(const WriteWatcher&) = delete;

 private:
  UniqueFd connection_;
  std::jthread thread_;
};

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// A temporary directory that is cleaned up even after its process was killed.
#pragma once

#include "base/fd.h"

namespace o2lab {

/// A new directory (mode 0700), removed with its contents by the destructor. If the process was killed, the
/// next TemporaryDir in the same parent removes it.
class TemporaryDir {
 public:
  /// Creates the directory in `parent`, and `parent` itself if necessary. Throws ErrorKind::environment on
  /// failure.
  explicit TemporaryDir(const fs::path& parent);
  ~TemporaryDir();
  TemporaryDir(const TemporaryDir&) = delete;
  TemporaryDir& operator=(const TemporaryDir&) = delete;
  const fs::path& path() const { return path_; }

 private:
  fs::path path_;
};

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// An anonymous file in memory, for the output of a child process. A file on a full disk would lose that
// output.
#pragma once

#include <fmt/format.h>
#include <sys/mman.h>

#include "base/error.h"
#include "base/fd.h"

namespace o2lab {

class MemoryFile {
 public:
  MemoryFile() : fd_(::memfd_create("o2lab-output", MFD_CLOEXEC)) {
    if (!fd_) fail_errno("memfd_create");
  }

  /// The path is valid only in this process, and as Process::Options::out.
  fs::path path() const { return fmt::format("/proc/self/fd/{}", fd_.get()); }

 private:
  UniqueFd fd_;
};

}  // namespace o2lab

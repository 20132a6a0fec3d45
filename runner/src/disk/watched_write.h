// SPDX-License-Identifier: GPL-2.0-or-later
// The question that a disk path sends for each write after DiskPath::watch_writes().
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace o2lab {

/// The reply is one byte: 1 lets the write proceed, and 0 fails it.
struct WatchedWrite {
  uint64_t offset = 0;
  std::array<std::byte, 64> head =
      {};  ///< the start of the data, which has the signature of a metadata block
};

}  // namespace o2lab

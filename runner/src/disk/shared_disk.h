// SPDX-License-Identifier: GPL-2.0-or-later
// The image file behind a disk that all nodes share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/fd.h"

namespace o2lab {

/// The raw file of one shared disk. It is sparse, without data at first, and removed by the destructor unless
/// keep() was called.
///
/// QEMU's cache=none is unsafe on this file. Because the first sector is a hole, QEMU falls back to 4 KiB
/// read-modify-write cycles, which overwrite the adjacent sectors of other nodes. So every node uses a
/// DiskPath. Only the self-test that demonstrates the loss passes path() to QEMU.
class SharedDisk {
 public:
  /// Replaces `file`. `bytes` is a positive multiple of 512 (else input). Throws environment when the file
  /// system has less room than a freshly made OCFS2 needs (64 MiB, or the whole disk if that is smaller).
  SharedDisk(const fs::path& file, uint64_t bytes);
  ~SharedDisk();
  SharedDisk(const SharedDisk&) = delete;
  SharedDisk& operator=(const SharedDisk&) = delete;

  const fs::path& path() const { return path_; }
  uint64_t size() const { return size_; }
  /// Keeps the file when the object is destroyed.
  void keep() { keep_ = true; }

  /// Reads what every node's path would read now, as all of them use the host's page cache. A sector that a
  /// node is writing may be half old, half new: unlike a disk, the page cache does not guarantee whole
  /// sectors. Throws input when the range is not inside the disk.
  std::vector<std::byte> read(uint64_t offset, size_t length) const;

  /// Copies `image`, which has the same size, with its holes, and shares blocks if the file system can. Call
  /// it before anything is written to the disk and while no node uses it. Throws infra naming both files.
  void fill_from(const fs::path& image);

 private:
  fs::path path_;
  uint64_t size_;
  UniqueFd fd_;
  bool keep_ = false;
};

}  // namespace o2lab

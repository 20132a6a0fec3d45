// SPDX-License-Identifier: GPL-2.0-or-later
// The RAM of a node that is saved to a checkpoint or restored from one, and its file formats.
#pragma once

#include <cstdint>

#include "base/fd.h"

namespace o2lab {

/// A guest's RAM in an anonymous file (memfd_create(2)), which causes no disk I/O and leaves nothing behind
/// after a crash. All methods throw ErrorKind::infra, with the name of the file in the message.
class GuestMemory {
 public:
  /// Creates memory that is filled with zeros.
  explicit GuestMemory(uint64_t bytes);

  /// Returns the path by which QEMU can open the memory while this object exists. The memory is freed when
  /// both this object and QEMU are gone.
  fs::path path() const;

  /// Writes the memory to the sparse file `image`.
  void save_image(const fs::path& image) const;
  /// Fills new memory from a file that save_image() wrote.
  void load_image(const fs::path& image);

  /// Writes the pages that differ from the image `base` to the compressed file `changes`. If `base` is empty,
  /// all pages that are not zero are written.
  void save_changes(const fs::path& base, const fs::path& changes) const;
  /// Fills new memory from the files of save_changes(). `base` is only read if the changes refer to a base.
  void load_changes(const fs::path& base, const fs::path& changes);

 private:
  uint64_t bytes_;
  UniqueFd fd_;
};

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Reads a volume that a user has supplied: a raw image of OCFS2 or GFS2, or a dump of o2image(8).
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "disk/shared_disk.h"
#include "storage/volume_identity.h"

namespace o2lab {

/// The file is opened for reading only. Dumps are read without `o2image -I`, which cannot write at an offset
/// and does not notice a truncated block map.
class UserImage {
 public:
  /// Reads the header and the superblock. Throws ErrorKind::input with the cause if the file is unusable.
  explicit UserImage(const fs::path& file);

  const VolumeIdentity& identity() const { return identity_; }
  uint64_t volume_bytes() const { return volume_bytes_; }
  /// True for a raw image that ends before its volume does, as those of `o2image -r` do.
  bool is_short() const { return dumped_blocks_ == 0 && file_bytes_ < volume_bytes_; }
  uint64_t block_bytes() const { return block_bytes_; }

  /// Writes the volume to an empty disk, from the byte `offset` on, and leaves holes for its zeros. `poll` is
  /// called regularly and may throw. Throws ErrorKind::input for a damaged dump.
  void copy_to(
      const SharedDisk& disk, uint64_t offset, const std::function<void()>& poll = [] {}) const;

 private:
  using Writer = std::function<void(uint64_t offset, std::string_view bytes)>;

  [[noreturn]] void reject(const std::string& cause) const;
  /// Returns zeros for the part of the range that is past the end of the file.
  std::string read(uint64_t offset, size_t length) const;
  void read_dump_header();
  /// `start` is the position of the volume's first block in the file.
  bool read_ocfs2_superblock(uint64_t start, uint64_t block);
  bool read_gfs2_superblock();
  std::string unknown_format_error() const;
  void copy_dump(const Writer& write, const std::function<void()>& poll) const;

  fs::path file_;
  UniqueFd fd_;
  uint64_t file_bytes_ = 0, volume_bytes_ = 0, block_bytes_ = 0;
  uint64_t dumped_blocks_ = 0;  ///< 0 for a raw image
  VolumeIdentity identity_;
};

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// A log file with bounded size, for the output of script cases.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/fd.h"

namespace o2lab {

/// A file to which other processes append. Reading it takes bounded memory, and only its start and its end
/// are kept.
class CappedFile {
 public:
  static constexpr uint64_t kKeptBytes = 8 << 20;  ///< at each end
  static constexpr size_t kMaxLine = 8192;

  /// Creates the file, or empties it. Throws an infra error.
  explicit CappedFile(const fs::path& path, uint64_t kept_bytes = kKeptBytes);

  uint64_t size() const;
  /// Returns the bytes from `from` to `to`, but at most the last `max` of them.
  std::string read(uint64_t from, uint64_t to, uint64_t max) const;
  /// Calls `on_line` for each line that was completed since the last call, cut to kMaxLine. Returns the
  /// number of bytes that have been read in all.
  uint64_t read_new_lines(const std::function<void(std::string_view)>& on_line);
  /// Frees the disk space between the kept start and the kept end of the first `size` bytes. Offsets stay
  /// valid.
  void release_middle(uint64_t size);
  /// Replaces the middle by one line that gives its size. Call it when all writers have ended.
  void cut_middle() noexcept;

 private:
  UniqueFd fd_;
  const uint64_t kept_;
  uint64_t read_ = 0, released_;
  std::string partial_line_;
};

}  // namespace o2lab

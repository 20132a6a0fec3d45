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
  /// The default number of bytes that are kept from the start of the file, and also from its end.
  static constexpr uint64_t kBytesKeptAtEachEnd = 8 << 20;
  static constexpr size_t kMaxLineBytes = 8192;

  /// Creates the file, or truncates an existing one. Throws ErrorKind::infra if the file cannot be opened.
  explicit CappedFile(const fs::path& path, uint64_t kept_bytes = kBytesKeptAtEachEnd);

  uint64_t size() const;
  /// Returns the content between the byte offsets `from` and `to`. If that range is longer than `max` bytes,
  /// returns only its last `max` bytes.
  std::string read(uint64_t from, uint64_t to, uint64_t max) const;
  /// Calls `on_line` for each line that was completed since the last call, cut to kMaxLineBytes. Returns the
  /// number of bytes that have been read in all.
  uint64_t read_new_lines(const std::function<void(std::string_view)>& on_line);
  /// Frees disk space by punching a hole into the first `size` bytes of the file. The configured number of
  /// bytes at both ends of that range is kept. File offsets stay valid.
  void punch_hole_between_head_and_tail(uint64_t size);
  /// Replaces everything between the kept start and the kept end of the file by one line that gives the
  /// number of omitted bytes. Call it after all writing processes have exited.
  void shrink_to_head_and_tail() noexcept;

 private:
  UniqueFd fd_;
  const uint64_t bytes_kept_at_each_end_;
  uint64_t read_offset_ = 0, hole_end_offset_;
  std::string partial_line_;
};

}  // namespace o2lab

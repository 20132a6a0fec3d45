// SPDX-License-Identifier: GPL-2.0-or-later
// Writes packet captures that Wireshark and tshark can read.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/fd.h"
#include "net/frame.h"

namespace o2lab {

/// Writes a pcapng file (draft-ietf-opsawg-pcapng): one section, little-endian, Ethernet, nanosecond stamps.
///
/// Data is buffered in memory and written by flush() or when the buffer is full. After the first failed write
/// (disk full) nothing more is written and error() returns the reason; the file then ends after its last
/// complete buffer.
class PcapngWriter {
 public:
  /// Creates the capture file, replacing any existing one. Throws ErrorKind::infra on failure.
  explicit PcapngWriter(const fs::path& file);
  ~PcapngWriter();
  PcapngWriter(const PcapngWriter&) = delete;
  PcapngWriter& operator=(const PcapngWriter&) = delete;

  /// Declares an interface; returns its number for add_frame() (0, 1, 2, …).
  uint32_t add_interface(std::string_view name);
  /// Appends a captured frame. `wall_ns` is its timestamp in nanoseconds since 1970. An empty comment is
  /// omitted.
  void add_frame(uint32_t interface, int64_t wall_ns, Frame frame, std::string_view comment = {});

  void flush();
  /// Whether flush() has anything to write.
  bool pending() const { return !buffer_.empty(); }
  /// The error that left the file incomplete, with the file's name; empty when there was none.
  const std::string& error() const { return error_; }

 private:
  void put16(uint16_t value);
  void put32(uint32_t value);
  void put_padded(const void* data, size_t size);
  void put_option(uint16_t code, std::string_view value);
  size_t begin_block(uint32_t type);
  void end_block(size_t start);

  fs::path path_;
  UniqueFd fd_;
  std::string buffer_;
  std::string error_;
  uint32_t interface_count_ = 0;
};

/// Calls `visit` for each frame of a file that PcapngWriter has written, up to the first damaged block.
void read_pcapng(const fs::path& file,
                 const std::function<void(int64_t wall_ns, Frame, std::string_view comment)>& visit);

}  // namespace o2lab

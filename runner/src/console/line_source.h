// SPDX-License-Identifier: GPL-2.0-or-later
// Receives the output of a QEMU serial port or channel through a unix socket.
#pragma once

#include <functional>
#include <string>

#include "base/fd.h"
#include "base/line_splitter.h"
#include "console/reader_loop.h"

namespace o2lab {

/// A unix socket to which a QEMU connects as client (libvirt: `<serial type='unix'><source mode='connect'
/// path=…/>`, the same for a channel). It delivers the output as time-stamped lines and as a raw file. A new
/// QEMU may connect once the last one is gone; offsets and the file then continue.
class LineSource {
 public:
  struct Options {
    fs::path socket;    ///< path of the unix socket to listen on; at most 107 bytes long
    fs::path raw_file;  ///< receives every byte unbuffered, until a write fails; empty for no file
    /// Receives each line. on_line and on_end run on the ReaderLoop's thread, and must not throw.
    std::function<void(const StampedLine&)> on_line;
    std::function<void()> on_end;  ///< called after the last line, when QEMU has closed the connection
  };

  /// Starts to listen on the socket. Throws ErrorKind::infra or ErrorKind::environment on failure. `loop`
  /// must outlive this object.
  LineSource(ReaderLoop& loop, Options options);
  /// Stops reading; no callback runs afterwards. A callback must not destroy its LineSource.
  ~LineSource();
  LineSource(const LineSource&) = delete;
  LineSource& operator=(const LineSource&) = delete;

  /// Reads what has already arrived, to get the last output of a QEMU that has just ended.
  void drain();
  /// Writes `text` to the connected QEMU. Returns false if no QEMU is connected or the socket buffer is full.
  bool send(std::string_view text);

 private:
  void accept_client();
  /// Reads until the socket is empty or `budget` bytes are read, so that one busy node does not delay the
  /// others.
  void read_client(size_t budget);
  void close_client();
  void append_to_raw_file(std::string_view bytes);

  ReaderLoop& loop_;
  const Options options_;
  const UniqueFd listener_;
  UniqueFd client_;
  UniqueFd raw_file_fd_;
  LineSplitter splitter_;
};

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Separates a message from what dmesg, syslog, journalctl, a terminal or a mail has put around it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace o2lab {

struct LogLine {
  uint64_t number = 0;           ///< in the file, from 1
  std::string time;              ///< as in the log; empty if the line has no time stamp
  std::string host;              ///< empty if the format has no host name
  std::string caller;            ///< see ConsoleLine
  std::string message;           ///< without indentation
  bool is_from_program = false;  ///< syslog names a sender other than the kernel; `message` starts with it
};

LogLine parse_log_line(std::string_view text);

}  // namespace o2lab

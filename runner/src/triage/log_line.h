// SPDX-License-Identifier: GPL-2.0-or-later
// Separates a message from what dmesg, syslog, journalctl, a terminal or a mail has put around it.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace o2lab {

inline constexpr size_t kMaxLogHosts = 255;  ///< the largest o2cb cluster

struct LogLine {
  uint64_t number = 0;           ///< in the file, from 1
  std::string time;              ///< as in the log; empty if the line has no time stamp
  std::string host;              ///< empty if the format has no host name
  std::string caller;            ///< see ConsoleLine
  std::string message;           ///< without indentation
  bool is_from_program = false;  ///< syslog names a sender other than the kernel; `message` starts with it
};

/// Parses the lines of one file, and learns its hosts and prefixes.
class LogLineParser {
 public:
  LogLine parse(std::string_view text);

 private:
  bool take_sender(std::string_view& text, bool has_date, LogLine& line);
  void skip_unknown_prefix(std::string_view& text, LogLine& line);

  std::set<std::string, std::less<>> hosts_;
  std::vector<std::string> prefix_shapes_;
};

/// Returns true if the message starts with the name of a program of a cluster stack.
bool is_from_cluster_daemon(std::string_view message);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Brings the lines of the cluster daemons to the host. They travel through the kernel's trace buffer, so they
// get exact times, survive the node's death, and stay out of dmesg.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace o2lab {

/// Starts a syslog daemon that writes to the trace buffer, unless the node has one.
inline constexpr const char* kStartSyslogScript =
    "[ -e /dev/log ] || busybox syslogd -S -l 7 -O /sys/kernel/tracing/trace_marker || :\n";

struct SyslogLine {
  std::string program;  ///< without its process ID
  std::string text;
  bool operator==(const SyslogLine&) const = default;
};

/// Parses a line of trace_pipe. Returns nothing unless that daemon has written it.
std::optional<SyslogLine> parse_syslog_line(std::string_view trace_line);

}  // namespace o2lab

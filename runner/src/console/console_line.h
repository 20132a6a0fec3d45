// SPDX-License-Identifier: GPL-2.0-or-later
// Splits a line of the kernel console into printk's prefixes and the message.
#pragma once

#include <string_view>

namespace o2lab {

/// A console line without printk's prefixes: "<4>[   12.345678][  T123] body" (kernel/printk/printk.c,
/// info_print_prefix).
struct ConsoleLine {
  std::string_view body;
  /// printk's caller id: "T123" for a task, "C0" for a CPU; empty without CONFIG_PRINTK_CALLER
  std::string_view caller;
  bool stamped = false;  ///< has a time stamp, so the kernel printed it
};

/// Parses one console line. The time stamp may also be inside the line, where a kernel message follows a
/// shell prompt.
ConsoleLine parse_console_line(std::string_view text);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Splits a line of the kernel console into printk's prefixes and the message.
#pragma once

#include <string_view>

namespace o2lab {

/// A console line without printk's prefixes: "<4>[   12.345678][  T123] body" (kernel/printk/printk.c,
/// info_print_prefix).
struct ConsoleLine {
  std::string_view body;
  std::string_view caller;  ///< "T123", "C0"; empty without PRINTK_CALLER
  bool stamped = false;     ///< has a time stamp, so the kernel printed it
};

/// Parses one console line. The time stamp may also be inside the line, where a kernel message follows a
/// shell prompt.
ConsoleLine parse_console_line(std::string_view text);

}  // namespace o2lab

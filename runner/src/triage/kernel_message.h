// SPDX-License-Identifier: GPL-2.0-or-later
// Interprets single messages of any kernel: older spellings, stack frames and the kernel's version.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace o2lab {

/// Rewrites a message as a current x86 kernel prints it, which is the form that KernelReportParser reads.
void modernize_kernel_message(std::string& message);

/// For a modernized message: true for a line of a stack trace.
inline bool is_stack_line(std::string_view message) {
  return message.starts_with(' ');
}

struct LoggedKernel {
  std::string release;         ///< as from `uname -r`
  std::string debian_version;  ///< of the package; empty if the log has none
  bool operator==(const LoggedKernel&) const = default;
};

/// Finds the version in the boot messages, the header of a kernel report, or the output of uname.
std::optional<LoggedKernel> kernel_named_in(std::string_view message);

}  // namespace o2lab

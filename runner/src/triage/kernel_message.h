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

enum class KernelStarts {
  distinctive,  ///< texts that no message of the kernel has in its middle
  all,
};
/// Recognises the first words of kernel reports, and of the messages of cluster file systems.
bool starts_like_kernel_message(std::string_view text, KernelStarts starts = KernelStarts::all);

/// Returns true if the headline of a kernel report is anywhere in the message.
bool mentions_kernel_report(std::string_view message);

struct LoggedKernel {
  std::string release;         ///< as from `uname -r`
  std::string debian_version;  ///< of the package; empty if the log has none
  bool operator==(const LoggedKernel&) const = default;
};

/// Finds the version in the boot messages, the header of a kernel report, or the output of uname.
std::optional<LoggedKernel> kernel_named_in(std::string_view message);

}  // namespace o2lab

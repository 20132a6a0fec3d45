// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the output of a failed build into one line for messages and reports, which do not show that output.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/process/process.h"

namespace o2lab {

/// Starts the error line of the scripts in kernel-config/. Those in images/ end with a line "images: TEXT".
inline constexpr std::string_view kKernelErrorPrefix = "kernel: error: ";

/// Returns the script's error line with the errors that a tool has printed before it. These replace a final
/// "see the error above". The kind is ErrorKind::input for the exit code 2, ErrorKind::kernel for 4, and
/// otherwise ErrorKind::environment. Without an error line, the exit code is a tool's and has no meaning.
Error error_of_build_script(std::string_view output, const ExitStatus& status);

/// Returns the first errors in the output of a tool as one line, or else its last message.
std::string tool_errors_in(std::string_view output);

}  // namespace o2lab

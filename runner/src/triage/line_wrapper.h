// SPDX-License-Identifier: GPL-2.0-or-later
// Removes the encodings that terminals, log collectors and web pages apply to a whole line.
#pragma once

#include <string>
#include <string_view>

namespace o2lab {

/// Returns the line as plain text. A JSON record becomes a line in the format of syslog.
std::string unwrapped_log_line(std::string_view text);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Reads a log of any size line by line, as users have saved it: compressed, in UTF-16, or with other line
// ends.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace o2lab {

/// Longer lines are truncated. printk has a similar limit.
inline constexpr size_t kMaxLogLineBytes = 4096;

/// Calls `on_line` for each line of the file, or of standard input if `name` is "-". Throws ErrorKind::input
/// if the file is unreadable, empty or not text, and after the intact lines of a damaged compressed file.
void read_log_lines(const std::string& name, const std::function<void(std::string_view)>& on_line);

}  // namespace o2lab

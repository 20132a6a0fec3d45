// SPDX-License-Identifier: GPL-2.0-or-later
// Extracts function names from the stack trace of a kernel report.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace o2lab {

/// Returns the function name "o2net_x" of "o2net_x.isra.0+0x12/0x34 [ocfs2_nodemanager]", or an empty string
/// if the text is not a symbol.
std::string function_name_of_symbol(std::string_view text);

/// Returns the first `max_frames` reliable functions after "Call Trace:", except those that only print a
/// report or wait. `bodies` are the lines of a report without printk's prefixes; the search starts at index
/// `from`.
std::vector<std::string> significant_frames(const std::vector<std::string>& bodies, size_t from,
                                            size_t max_frames);
/// Returns the first `max_frames` reliable functions of the call trace in `text`, except those that only
/// print a report or wait. `text` is a whole report, including printk's prefixes.
std::vector<std::string> significant_frames(const std::string& text, size_t max_frames);

}  // namespace o2lab

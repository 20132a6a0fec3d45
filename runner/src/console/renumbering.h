// SPDX-License-Identifier: GPL-2.0-or-later
// Replaces the node numbers in the kernel's messages by the N of nodeN, so that the readers of the timeline
// need not know the numbers.
#pragma once

#include <string>
#include <string_view>

#include "base/node_numbers.h"
#include "console/trace_line.h"

namespace o2lab {

/// Translates "node 64", "(num 64)", "member 64" and "lowest: 64".
std::string renumber_message(std::string_view text, const NodeNumbers& numbers);
/// Translates a line of o2cb, OCFS2 or fs/dlm. Other lines stay, because they may be about NUMA nodes.
std::string renumber_console_line(std::string_view text, const NodeNumbers& numbers);
/// Translates the fields of an event of o2cb. A changed field KEY keeps its number in KEY_number.
void renumber_trace_line(TraceLine& line, const NodeNumbers& numbers);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// The names of the files with which `o2lab try` finds out which patched lines a case executes.
#pragma once

namespace o2lab {

/// A script that `o2lab try` may put into a kernel's build directory (commands/try/line_probes.h). A node
/// runs the script after every boot or restore.
inline constexpr const char* kLineProbeScript = "line-probes.sh";
/// The extension of the log next to a node's console log. The log receives the script's output, and a line
/// "hit N" for each trace event o2line_N.
inline constexpr const char* kLineProbeLogExtension = ".lines";

}  // namespace o2lab

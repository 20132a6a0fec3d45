// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

namespace o2lab {

/// A kernel of `o2lab try` may have this file (commands/try/line_probes.h). A node runs it whenever it comes
/// up.
inline constexpr const char* kLineProbeScript = "line-probes.sh";
/// Extension of the file beside a node's console that gets what the script prints, and "hit N" for each trace
/// event o2line_N.
inline constexpr const char* kLineProbeLog = ".lines";

}  // namespace o2lab

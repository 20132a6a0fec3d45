// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises a finding after an edit of its case has moved the failing line.
#pragma once

#include "stats/stored_case.h"

namespace o2lab {

/// Reads the source file of the finding. Returns a marker that matches nothing if another line has the same
/// text, or if the file is not available.
std::string masked_source_line_of(const Finding& finding);

/// True if the findings have one FindingId, or differ only in their line number. A case may repeat a check,
/// for example before and after a crash. Only the line number distinguishes those, so it must then be equal.
bool is_same_finding(const StoredFinding& earlier, const StoredFinding& later);

}  // namespace o2lab

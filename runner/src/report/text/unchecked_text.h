// SPDX-License-Identifier: GPL-2.0-or-later
// The line in which every report says what its passed cases have not checked.
#pragma once

#include "judge/result.h"

namespace o2lab {

/// Returns a text such as "45 steps were omitted for known bugs; fsck could not check 2 volumes"; empty if
/// nothing was left out. The steps of a repeated case count once.
std::string unchecked_text(const std::vector<CaseResult>& cases);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Implements the script commands sweep_begin, sweep_end and scenario.
#pragma once

#include "caseapi/lab.h"

namespace o2lab {

/// `words` is "begin", "end", "victim", or "scenario" and the name of a case. Returns the lines to print.
std::vector<std::string> handle_sweep_request(Lab& lab, const std::vector<std::string>& words);

}  // namespace o2lab

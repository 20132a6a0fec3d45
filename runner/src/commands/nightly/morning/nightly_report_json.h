// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the nightly report as JSON, for `o2lab morning --json`.
#pragma once

#include <nlohmann/json.hpp>

#include "commands/nightly/morning/nightly_report.h"

namespace o2lab {

/// Returns the nightly report as a JSON object with the keys "new", "runs", "cases", "times", "reports",
/// "missing" and others. The "cases" array leaves out the cases with CaseStatus::passes.
nlohmann::ordered_json nightly_report_json(const NightlyReport& nightly);

}  // namespace o2lab

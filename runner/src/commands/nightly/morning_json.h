// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the nightly report as JSON, for `o2lab morning --json`.
#pragma once

#include <nlohmann/json.hpp>

#include "commands/nightly/morning.h"

namespace o2lab {

/// Returns {"new", "runs", "cases": [{"case", "flavour", "topology", "standing", …}], "times", "reports",
/// "missing", …}. Cases with the status `passes` are left out.
nlohmann::ordered_json nightly_report_json(const NightlyReport& nightly);

}  // namespace o2lab

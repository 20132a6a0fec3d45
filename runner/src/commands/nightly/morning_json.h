// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <nlohmann/json.hpp>

#include "commands/nightly/morning.h"

namespace o2lab {

/// The morning report for programs:
/// {"new","runs","cases":[{"case","flavour","topology","standing",…}],"times", "reports","missing"}. Cases
/// that only passed are left out.
nlohmann::ordered_json morning_json(const Morning& morning);

}  // namespace o2lab

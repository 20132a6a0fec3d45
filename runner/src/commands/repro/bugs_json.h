// SPDX-License-Identifier: GPL-2.0-or-later
// Describes the bugs as JSON, so that scripts need no parser for bug.toml.
#pragma once

#include <nlohmann/json.hpp>

#include "base/fd.h"

namespace o2lab {

/// Returns a list with an object for each bug; `ids` may be empty for all bugs. The keys are those of
/// bug.toml. Throws ErrorKind::input if a file is invalid.
nlohmann::json bugs_as_json(const fs::path& repository, const std::vector<std::string>& ids);

}  // namespace o2lab

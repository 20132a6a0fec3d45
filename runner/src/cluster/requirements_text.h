// SPDX-License-Identifier: GPL-2.0-or-later
// Requirements as text, for the table of settings (caseapi/settings.h), results and bundles.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/requirements.h"

namespace o2lab {

/// One kind of requirement.
struct RequirementKey {
  const char* setting;  ///< the key in a script's header: "Modules"
  /// Adds the items of a list. Returns a one-line error, or an empty string. Null if the value is no list.
  std::string (*parse)(const std::string& text, Requirements& out);
  /// Returns the value in the notation of the setting; empty if there is none.
  std::string (*format)(const Requirements&);
};

const std::vector<RequirementKey>& requirement_keys();
/// Returns the key with this RequirementKey::setting, or null.
const RequirementKey* find_requirement_key(std::string_view setting);

/// Returns the text of each requirement that is set, by RequirementKey::setting.
std::map<std::string, std::string> requirements_as_text(const Requirements& requirements);

}  // namespace o2lab

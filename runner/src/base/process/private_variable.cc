// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/process/private_variable.h"

#include <cstdlib>

namespace o2lab {

namespace {

std::map<std::string, std::optional<std::string>>& original_values() {
  static std::map<std::string, std::optional<std::string>> values;
  return values;
}

}  // namespace

void set_private_variable(const std::string& name, const std::string& value) {
  const char* current = std::getenv(name.c_str());
  original_values().emplace(name, current != nullptr ? std::optional<std::string>(current) : std::nullopt);
  ::setenv(name.c_str(), value.c_str(), 1);
}

const std::map<std::string, std::optional<std::string>>& originals_of_private_variables() {
  return original_values();
}

}  // namespace o2lab

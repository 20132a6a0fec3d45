// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/parse_json.h"

namespace o2lab {

nlohmann::json parse_json(std::string_view text) {
  return nlohmann::json::parse(text);
}

nlohmann::json try_parse_json(std::string_view text) {
  return nlohmann::json::parse(text, nullptr, false);
}

}  // namespace o2lab

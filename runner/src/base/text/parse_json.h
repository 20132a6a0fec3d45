// SPDX-License-Identifier: GPL-2.0-or-later
// nlohmann::json::parse() within the limit of nesting. These wrappers are also faster than a direct call,
// because base/ is compiled with optimisation and most callers are not.
#pragma once

#include <nlohmann/json.hpp>
#include <string_view>

namespace o2lab {

/// Parses JSON text. Throws nlohmann::json::exception if the text is invalid or deeper than kMaxNesting.
nlohmann::json parse_json(std::string_view text);
/// Returns a value with is_discarded() for text that parse_json() would refuse.
nlohmann::json try_parse_json(std::string_view text);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/parse_json.h"

#include "base/input_limits.h"

namespace o2lab {

namespace {

/// The library parses without recursion, but copies, compares and prints values with it.
bool json_is_too_deep(std::string_view text) {
  int64_t depth = 0;
  bool is_in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"')
      is_in_string = !is_in_string;
    else if (is_in_string)
      i += c == '\\' ? 1 : 0;
    else if (c == ']' || c == '}')
      --depth;
    else if ((c == '[' || c == '{') && ++depth > kMaxNesting)
      return true;
  }
  return false;
}

struct JsonNestingError : nlohmann::json::exception {
  JsonNestingError() : nlohmann::json::exception(0, nesting_error("arrays or objects").c_str()) {}
};

}  // namespace

nlohmann::json parse_json(std::string_view text) {
  if (json_is_too_deep(text)) throw JsonNestingError();
  return nlohmann::json::parse(text);
}

nlohmann::json try_parse_json(std::string_view text) {
  if (json_is_too_deep(text)) return nlohmann::json::value_t::discarded;
  return nlohmann::json::parse(text, nullptr, false);
}

}  // namespace o2lab

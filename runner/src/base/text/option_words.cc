// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/option_words.h"

#include <algorithm>

namespace o2lab {

std::optional<std::string> option_value(const std::vector<std::string>& args, const std::string& name) {
  std::vector<std::string> copy = args;
  return take_option(copy, name);
}

std::optional<std::string> take_option(std::vector<std::string>& args, const std::string& name) {
  for (auto at = args.begin(); at != args.end() && *at != "--"; ++at) {
    const bool has_separate_value = *at == name && at + 1 != args.end();
    if (!has_separate_value && !at->starts_with(name + "=")) continue;
    std::string value = has_separate_value ? at[1] : at->substr(name.size() + 1);
    args.erase(at, at + (has_separate_value ? 2 : 1));
    return value;
  }
  return std::nullopt;
}

void set_default_option(std::vector<std::string>& args, const std::string& name, const std::string& value) {
  if (!option_value(args, name)) args.insert(std::ranges::find(args, "--"), {name, value});
}

void replace_option(std::vector<std::string>& args, const std::string& name, const std::string& value) {
  while (take_option(args, name)) continue;
  if (!value.empty()) set_default_option(args, name, value);
}

}  // namespace o2lab

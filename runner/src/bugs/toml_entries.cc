// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/toml_entries.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/toml_nesting.h"
#include "base/text/user_text.h"
#include "bugs/symptom.h"

namespace o2lab {

toml::array read_toml_entries(const fs::path& file, const char* name) {
  const std::string text = read_user_text_file(file, size_limit::kConfiguration);
  check_toml_nesting(text, file);
  toml::table root;
  try {
    root = toml::parse(text, file.native());
  } catch (const toml::parse_error& error) {
    fail(ErrorKind::input, "{}:{}: {}", file.native(), error.source().begin.line, error.description());
  }
  for (const auto& [key, value] : root)
    if (key.str() != name || !value.is_array_of_tables())
      fail(ErrorKind::input, "{}:{}: only [[{}]] tables are allowed", file.native(),
           value.source().begin.line, name);
  toml::array* entries = root[name].as_array();
  // A copy would lose the line numbers.
  return entries == nullptr ? toml::array() : std::move(*entries);
}

std::string required_string(const toml::table& table, const char* key, const std::string& entry_location) {
  const toml::node* node = table.get(key);
  const auto value = node == nullptr ? std::optional<std::string>() : node->value_exact<std::string>();
  if (!value || value->find_first_not_of(" \t\n") == std::string::npos)
    fail(ErrorKind::input, "{}: {} = \"...\" is missing", entry_location, key);
  return *value;
}

std::string optional_string(const toml::table& table, const char* key, const std::string& entry_location) {
  return table.contains(key) ? required_string(table, key, entry_location) : "";
}

std::string optional_pattern(const toml::table& table, const char* key, const std::string& entry_location) {
  std::string pattern = optional_string(table, key, entry_location);
  if (const std::string error = pattern.empty() ? "" : pattern_error(pattern); !error.empty())
    fail(ErrorKind::input, "{}: {} {}", entry_location, key, error);
  return pattern;
}

std::vector<std::string> optional_strings(const toml::table& table, const char* key,
                                          const std::string& entry_location) {
  std::vector<std::string> out;
  if (!table.contains(key)) return out;
  const toml::array* list = table[key].as_array();
  if (list == nullptr || !list->is_homogeneous<std::string>())
    fail(ErrorKind::input, "{}: {} must be a list of strings", entry_location, key);
  for (const toml::node& text : *list) out.push_back(text.value_or(std::string()));
  return out;
}

bool optional_flag(const toml::table& table, const char* key, const std::string& entry_location) {
  if (table.contains(key) && !table[key].is_boolean())
    fail(ErrorKind::input, "{}: {} must be true or false", entry_location, key);
  return table[key].value_or(false);
}

void reject_other_keys(const toml::table& table, const std::vector<std::string>& keys,
                       const std::string& entry_location) {
  for (const auto& [key, value] : table)
    if (std::ranges::count(keys, key.str()) == 0)
      fail(ErrorKind::input, "{}: {}: unknown key: use {}", entry_location, key.str(), fmt::join(keys, ", "));
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/toml_entries.h"

#include "base/error.h"
#include "base/user_text.h"

namespace o2lab {

toml::array read_toml_entries(const fs::path& file, const char* name) {
  toml::table root;
  try {
    root = toml::parse(read_user_text_file(file), file.native());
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

}  // namespace o2lab

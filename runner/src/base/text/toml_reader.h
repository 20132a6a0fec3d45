// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and validates the values of a TOML file, with error messages for the user.
#pragma once

#include <fmt/format.h>
#include <toml++/toml.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/fd.h"
#include "base/text/units.h"

namespace o2lab {

/// Formats a duration the way TomlReader::read_duration() reads it: "4 s", "400 ms", "1 min".
std::string format_toml_duration(Duration d);
/// Formats a size the way parse_size_with_unit() reads it: "256 MiB", "1 GiB".
std::string format_toml_size(uint64_t bytes);

/// A table of a TOML file and its allowed keys; an empty name means the top level of the file.
struct TomlSection {
  const char* name;
  std::vector<const char*> keys;
};

/// Reads values from a TOML file. An invalid value throws ErrorKind::input with the file, line, key and
/// remedy. A `path` parameter is "key" or "table.key". If a key is missing, the output variable is left
/// unchanged.
class TomlReader {
 public:
  /// Parses `text`. Error messages call the file `shown`. A message about a missing key refers the user to
  /// the example file `example`.
  TomlReader(std::string_view text, const fs::path& shown, std::vector<TomlSection> sections,
             std::string example);
  TomlReader(const TomlReader&) = delete;
  TomlReader& operator=(const TomlReader&) = delete;

  /// Throws ErrorKind::input at the first table or key that the constructor's `sections` do not list.
  void reject_unknown_keys() const;
  bool has(const char* path) const { return find(path) != nullptr; }

  /// Reads an integer from `low` to `high` into `value`. If the integer is too low, `hint` is appended to the
  /// error message, for example " (samples of 2 s); use at least 4".
  template <class T>
  void read_integer(const char* path, T& value, int64_t low, int64_t high, const char* hint = "") const {
    int64_t number = static_cast<int64_t>(value);
    read_int64(path, number, low, high, hint);
    value = static_cast<T>(number);
  }
  void read_number(const char* path, double& value, double low, double high) const;
  void read_duration(const char* path, Duration& value, Duration low, Duration high) const;
  void read_boolean(const char* path, bool& value) const;
  std::optional<std::string> read_string(const char* path) const;
  void read_string_list(const char* path, std::vector<std::string>& value) const;
  /// Returns the text of a value, or of each item of a list. The result is empty if the key is missing.
  std::vector<std::string> read_as_text(const char* path, TomlType type) const;
  /// Returns the start of a message about a key: "lab/x.toml:7: disk.slots".
  std::string location_of(const char* path) const;
  void require(const char* path) const;

  /// Throws ErrorKind::input about the key `path`. The message has the key's line number if the key is in the
  /// file.
  template <class... Args>
  [[noreturn]] void fail_at_key(const char* path, fmt::format_string<Args...> text, Args&&... args) const {
    const toml::node* node = find(path);
    fail_at(node ? node->source() : toml::source_region{}, path, text, std::forward<Args>(args)...);
  }

 private:
  const toml::node* find(const char* path) const { return root_.at_path(path).node(); }
  /// Returns a location for messages, such as "lab/x.toml:7: disk.slots".
  std::string format_location(const toml::source_region& at, std::string_view key) const;
  template <class... Args>
  [[noreturn]] void fail_at(const toml::source_region& at, std::string_view key,
                            fmt::format_string<Args...> text, Args&&... args) const {
    fail(ErrorKind::input, "{}: {}", format_location(at, key),
         fmt::format(text, std::forward<Args>(args)...));
  }
  void read_int64(const char* path, int64_t& value, int64_t low, int64_t high, const char* hint) const;
  std::string string_with_unit(const toml::node& node, const char* path, const char* remedy) const;
  std::string known_names_text() const;
  const TomlSection* find_section(std::string_view name) const;

  toml::table root_;
  std::string file_;
  std::vector<TomlSection> sections_;
  std::string example_file_;
};

}  // namespace o2lab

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

namespace o2lab {

/// Formats a duration the way TomlReader::duration() reads it: "4 s", "400 ms", "1 min".
std::string spell(Duration d);
/// Formats a size the way TomlReader::size() reads it: "256 MiB", "1 GiB".
std::string spell_size(uint64_t bytes);

/// A table of a TOML file and its allowed keys; an empty name means the top level of the file.
struct TomlSection {
  const char* name;
  std::vector<const char*> keys;
};

/// Reads values from a TOML file. Every error is a one-line input error with the file, line, key and remedy.
/// A path is "key" or "table.key". If a key is missing, the output variable is left unchanged.
class TomlReader {
 public:
  /// `shown` names the file in messages. `example` names a complete file, for messages about missing keys.
  TomlReader(std::string_view text, const fs::path& shown, std::vector<TomlSection> sections,
             std::string example);
  TomlReader(const TomlReader&) = delete;
  TomlReader& operator=(const TomlReader&) = delete;

  /// Throws at the first table or key that is not among the sections.
  void refuse_unknown() const;
  bool has(const char* path) const { return find(path) != nullptr; }

  /// `hint` follows the range when the value is too low, e.g. " (samples of 2 s); use at least 4".
  template <class T>
  void integer(const char* path, T& value, int64_t low, int64_t high, const char* hint = "") const {
    int64_t number = static_cast<int64_t>(value);
    whole_number(path, number, low, high, hint);
    value = static_cast<T>(number);
  }
  void number(const char* path, double& value, double low, double high) const;
  void duration(const char* path, Duration& value, Duration low, Duration high) const;
  void size(const char* path, uint64_t& value, uint64_t low, uint64_t high) const;
  void boolean(const char* path, bool& value) const;
  std::optional<std::string> string(const char* path) const;
  void strings(const char* path, std::vector<std::string>& value) const;
  void require(const char* path) const;

  /// Throws input for `path`, with its line number if it is in the file.
  template <class... Args>
  [[noreturn]] void refuse(const char* path, fmt::format_string<Args...> text, Args&&... args) const {
    const toml::node* node = find(path);
    fail_at(node ? node->source() : toml::source_region{}, path, text, std::forward<Args>(args)...);
  }

 private:
  const toml::node* find(const char* path) const { return root_.at_path(path).node(); }
  /// Returns a location for messages, such as "lab/x.toml:7: disk.slots".
  std::string place(const toml::source_region& at, std::string_view key) const;
  template <class... Args>
  [[noreturn]] void fail_at(const toml::source_region& at, std::string_view key,
                            fmt::format_string<Args...> text, Args&&... args) const {
    fail(ErrorKind::input, "{}: {}", place(at, key), fmt::format(text, std::forward<Args>(args)...));
  }
  void whole_number(const char* path, int64_t& value, int64_t low, int64_t high, const char* hint) const;
  std::string string_with_unit(const toml::node& node, const char* path, const char* remedy) const;
  std::string known_names() const;
  const TomlSection* section(std::string_view name) const;

  toml::table root_;
  std::string file_;
  std::vector<TomlSection> sections_;
  std::string example_;
};

}  // namespace o2lab

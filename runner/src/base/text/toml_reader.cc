// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/toml_reader.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "base/text/toml_nesting.h"
#include "base/text/units.h"

namespace o2lab {

namespace {

constexpr const char* kTimeRemedy = R"(write a time with its unit: "4 s", "400 ms" or "1 min")";

std::string toml_type_name(const toml::node& node) {
  switch (node.type()) {
    case toml::node_type::string:
      return "string";
    case toml::node_type::integer:
      return "whole number";
    case toml::node_type::floating_point:
      return "decimal number";
    case toml::node_type::boolean:
      return "boolean";
    case toml::node_type::array:
      return "array";
    case toml::node_type::table:
      return "table";
    default:
      return "date or time";
  }
}

}  // namespace

std::string format_toml_duration(Duration d) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(d).count();
  if (ms % 60'000 == 0 && ms > 0) return fmt::format("{} min", ms / 60'000);
  return ms % 1000 == 0 ? fmt::format("{} s", ms / 1000) : fmt::format("{} ms", ms);
}

std::string format_toml_size(uint64_t bytes) {
  const uint64_t mib = bytes >> 20;
  if (mib % (1 << 20) == 0) return fmt::format("{} TiB", mib >> 20);
  return mib % 1024 == 0 ? fmt::format("{} GiB", mib >> 10) : fmt::format("{} MiB", mib);
}

TomlReader::TomlReader(std::string_view text, const fs::path& shown, std::vector<TomlSection> sections,
                       std::string example)
    : file_(shown.native()), sections_(std::move(sections)), example_file_(std::move(example)) {
  check_toml_nesting(text, shown);
  try {
    root_ = toml::parse(text);
  } catch (const toml::parse_error& error) {
    fail(ErrorKind::input, "{}:{}: not TOML: {}", file_, error.source().begin.line, error.description());
  }
}

const TomlSection* TomlReader::find_section(std::string_view name) const {
  const auto found = std::find_if(sections_.begin(), sections_.end(),
                                  [&](const TomlSection& one) { return one.name == name; });
  return found == sections_.end() ? nullptr : &*found;
}

void TomlReader::reject_unknown_keys() const {
  const TomlSection* top = find_section("");
  for (const auto& [key, value] : root_) {
    const std::string_view name = key.str();
    const auto named = [&](const char* known) { return name == known; };
    if (top != nullptr && std::any_of(top->keys.begin(), top->keys.end(), named)) continue;
    const TomlSection* inside = find_section(name);
    if (inside == nullptr)
      fail_at(key.source(), std::string(key.str()), "unknown table or key; valid names are {}",
              known_names_text());
    const toml::table* table = value.as_table();
    if (table == nullptr)
      fail_at(key.source(), inside->name, "is a {}, not a table; write [{}]", toml_type_name(value),
              inside->name);
    for (const auto& [inner, unused] : *table)
      if (std::find(inside->keys.begin(), inside->keys.end(), inner.str()) == inside->keys.end())
        fail_at(inner.source(), fmt::format("{}.{}", inside->name, std::string_view(inner.str())),
                "unknown key; the keys of [{}] are {}", inside->name, fmt::join(inside->keys, ", "));
  }
}

void TomlReader::read_int64(const char* path, int64_t& value, int64_t low, int64_t high,
                            const char* hint) const {
  const toml::node* node = find(path);
  if (!node) return;
  const auto number = node->value_exact<int64_t>();
  if (!number)
    fail_at(node->source(), path, "is a {}; write a whole number, {}..{}", toml_type_name(*node), low, high);
  if (*number < low || *number > high)
    fail_at(node->source(), path, "{} is out of range {}..{}{}", *number, low, high,
            *number < low ? hint : "");
  value = *number;
}

void TomlReader::read_number(const char* path, double& value, double low, double high) const {
  const toml::node* node = find(path);
  if (!node) return;
  const auto number = node->is_number() ? node->value<double>() : std::nullopt;
  if (!number)
    fail_at(node->source(), path, "is a {}; write a number, {}..{}", toml_type_name(*node), low, high);
  if (!(*number >= low && *number <= high))
    fail_at(node->source(), path, "{} is out of range {}..{}", *number, low, high);
  value = *number;
}

void TomlReader::read_duration(const char* path, Duration& value, Duration low, Duration high) const {
  const toml::node* node = find(path);
  if (!node) return;
  const std::string text = string_with_unit(*node, path, kTimeRemedy);
  const std::optional<Duration> time = parse_time_with_unit(text);
  if (!time)
    fail_at(node->source(), path,
            "\"{}\" is not a time in whole milliseconds; write \"4 s\", \"400 ms\" or \"1 min\"", text);
  if (*time < low || *time > high)
    fail_at(node->source(), path, "\"{}\" is out of range {}..{}", text, format_toml_duration(low),
            format_toml_duration(high));
  value = *time;
}

std::vector<std::string> TomlReader::read_as_text(const char* path, TomlType type) const {
  const toml::node* node = find(path);
  if (!node) return {};
  switch (type) {
    case TomlType::string:
      return {*read_string(path)};
    case TomlType::size:
      return {string_with_unit(*node, path, R"(write a size with its unit: "256 MiB" or "1 GiB")")};
    case TomlType::time:
      return {string_with_unit(*node, path, kTimeRemedy)};
    case TomlType::integer:
      if (const auto number = node->value_exact<int64_t>()) return {std::to_string(*number)};
      fail_at(node->source(), path, "is a {}; write a whole number", toml_type_name(*node));
    case TomlType::boolean: {
      bool truth = false;
      read_boolean(path, truth);
      return {truth ? "true" : "false"};
    }
    case TomlType::integer_list: {
      std::string numbers;
      const toml::array* array = node->as_array();
      if (array == nullptr || !array->is_homogeneous<int64_t>())
        fail_at(node->source(), path, "is not a list of whole numbers; write one like [1, 2]");
      for (const toml::node& item : *array) numbers += fmt::format("{} ", *item.value<int64_t>());
      return {numbers};
    }
    case TomlType::list:
      break;
  }
  std::vector<std::string> items;
  read_string_list(path, items);
  return items;
}

std::string TomlReader::location_of(const char* path) const {
  const toml::node* node = find(path);
  return format_location(node ? node->source() : toml::source_region{}, path);
}

void TomlReader::read_boolean(const char* path, bool& value) const {
  const toml::node* node = find(path);
  if (!node) return;
  const auto truth = node->value_exact<bool>();
  if (!truth) fail_at(node->source(), path, "is a {}; write true or false", toml_type_name(*node));
  value = *truth;
}

std::optional<std::string> TomlReader::read_string(const char* path) const {
  const toml::node* node = find(path);
  if (!node) return {};
  auto text = node->value_exact<std::string>();
  if (!text) fail_at(node->source(), path, "is a {}; write a string in quotes", toml_type_name(*node));
  return text;
}

void TomlReader::require(const char* path) const {
  if (find(path)) return;
  const std::string_view all(path);
  const toml::node* table = root_.get(all.substr(0, all.find('.')));
  fail_at(table ? table->source() : toml::source_region{}, path, "is missing; see {} for an example",
          example_file_);
}

void TomlReader::read_string_list(const char* path, std::vector<std::string>& value) const {
  const toml::node* node = find(path);
  if (!node) return;
  const toml::array* array = node->as_array();
  if (array == nullptr)
    fail_at(node->source(), path, "is a {}; write a list of strings", toml_type_name(*node));
  value.clear();
  for (const toml::node& one : *array) {
    const auto text = one.value_exact<std::string>();
    if (!text) fail_at(one.source(), path, "contains a {}; write strings in quotes", toml_type_name(one));
    value.push_back(*text);
  }
}

std::string TomlReader::format_location(const toml::source_region& at, std::string_view key) const {
  return at.begin.line ? fmt::format("{}:{}: {}", file_, at.begin.line, key)
                       : fmt::format("{}: {}", file_, key);
}

std::string TomlReader::string_with_unit(const toml::node& node, const char* path, const char* remedy) const {
  if (auto text = node.value_exact<std::string>()) return *text;
  if (node.is_number()) fail_at(node.source(), path, "has no unit; {}", remedy);
  fail_at(node.source(), path, "is a {}; {}", toml_type_name(node), remedy);
}

std::string TomlReader::known_names_text() const {
  std::vector<std::string> names;
  for (const TomlSection& one : sections_) {
    if (*one.name != '\0') names.push_back(fmt::format("[{}]", one.name));
    if (*one.name == '\0') names.insert(names.end(), one.keys.begin(), one.keys.end());
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace o2lab

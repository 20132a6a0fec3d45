// SPDX-License-Identifier: GPL-2.0-or-later

#include "text.h"

#include <cctype>
#include <charconv>

namespace o2member {

std::vector<std::string> split(std::string_view text, std::string_view separators) {
  std::vector<std::string> parts;
  size_t at = 0;
  while ((at = text.find_first_not_of(separators, at)) != std::string_view::npos) {
    const size_t end = std::min(text.find_first_of(separators, at), text.size());
    parts.emplace_back(text.substr(at, end - at));
    at = end;
  }
  return parts;
}

std::vector<std::string> split_words(std::string_view text) {
  return split(text, " \t\r\n");
}

Names split_names(std::string_view text) {
  const std::vector<std::string> words = split_words(text);
  return {words.begin(), words.end()};
}

std::vector<std::string> split_lines(std::string_view text) {
  return split(text, "\n");
}

std::string trimmed(std::string_view text) {
  const size_t first = text.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos) return {};
  return std::string(text.substr(first, text.find_last_not_of(" \t\r\n") - first + 1));
}

std::vector<std::vector<std::string>> split_rows(std::string_view text, size_t min_columns) {
  std::vector<std::vector<std::string>> rows;
  for (const std::string& line : split_lines(text))
    if (auto words = split_words(line); words.size() >= min_columns) rows.push_back(std::move(words));
  return rows;
}

std::string replaced(std::string text, std::string_view old_text, std::string_view new_text) {
  for (size_t at = 0; (at = text.find(old_text, at)) != std::string::npos; at += new_text.size())
    text.replace(at, old_text.size(), new_text);
  return text;
}

Names set_minus(Names all, const Names& without) {
  for (const std::string& name : without) all.erase(name);
  return all;
}

Names intersection(const Names& one, const Names& other) {
  return set_minus(one, set_minus(one, other));
}

std::string value_of(const Environment& environment, const std::string& name, const std::string& fallback) {
  const auto found = environment.find(name);
  return found == environment.end() || found->second.empty() ? fallback : found->second;
}

std::string last_component(const std::string& path) {
  return path.substr(path.find_last_of('/') + 1);
}

std::string strip_trailing_slash(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

std::string decode_octal_escapes(std::string_view text) {
  std::string plain(text);
  for (size_t at = 0; (at = plain.find('\\', at)) != std::string::npos; ++at)
    if (const std::string code = plain.substr(at + 1, 3);
        code.size() == 3 && code.find_first_not_of("01234567") == std::string::npos)
      plain.replace(at, 4, 1, static_cast<char>(std::stoi(code, nullptr, 8)));
  return plain;
}

bool is_within(std::string_view path, std::string_view directory) {
  if (directory == "/") return true;
  return path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/');
}

long parse_number(std::string_view text, long max) {
  long value = -1;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() && value >= 0 && value <= max ? value : -1;
}

std::string to_lower(std::string text) {
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return text;
}

}  // namespace o2member

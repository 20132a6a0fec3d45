// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/strings.h"

#include <algorithm>

namespace o2lab {
namespace {

constexpr std::string_view kWhiteSpace = " \t\n\v\f\r";

}  // namespace

std::string trimmed(std::string_view text, std::string_view blanks) {
  const size_t from = text.find_first_not_of(blanks);
  if (from == std::string_view::npos) return {};
  return std::string(text.substr(from, text.find_last_not_of(blanks) - from + 1));
}

std::string without_line_end(std::string text) {
  if (text.ends_with('\n')) text.pop_back();
  return text;
}

std::string lower_case(std::string text) {
  for (char& c : text)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return text;
}

std::vector<std::string> split_at(std::string_view text, char separator) {
  std::vector<std::string> fields;
  for (size_t start = 0; start < text.size();) {
    const size_t end = std::min(text.find(separator, start), text.size());
    fields.emplace_back(text.substr(start, end - start));
    start = end + 1;
  }
  return fields;
}

std::vector<std::string> split_words(std::string_view text) {
  std::vector<std::string> words;
  for (size_t start = text.find_first_not_of(kWhiteSpace); start != std::string_view::npos;) {
    const size_t end = std::min(text.find_first_of(kWhiteSpace, start), text.size());
    words.emplace_back(text.substr(start, end - start));
    start = text.find_first_not_of(kWhiteSpace, end);
  }
  return words;
}

std::string first_line(std::string_view text) {
  return std::string(text.substr(0, text.find('\n')));
}

std::string last_line(std::string_view text) {
  // If a search finds nothing, npos + 1 wraps to 0. That gives an empty text here, and the start of the text
  // in the next step.
  text = text.substr(0, text.find_last_not_of(kWhiteSpace) + 1);
  return std::string(text.substr(text.rfind('\n') + 1));
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/toml_nesting.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "base/input_limits.h"

namespace o2lab {

namespace {

/// Returns the position of the last character of the string that starts at `start`.
size_t end_of_toml_string(std::string_view text, size_t start) {
  const char quote = text[start];
  const std::string three(3, quote);
  const bool is_multiline = text.substr(start).starts_with(three);
  for (size_t i = start + (is_multiline ? 3 : 1); i < text.size(); ++i) {
    if (quote == '"' && text[i] == '\\')
      ++i;
    else if (!is_multiline && text[i] == quote)
      return i;
    // The text of a multi-line string may end with quotes.
    else if (is_multiline && text.substr(i).starts_with(three))
      return std::min(text.find_first_not_of(quote, i), text.size()) - 1;
  }
  return text.size();
}

/// Follows the depth of the current key or value. It receives the characters outside of strings and comments.
class TomlDepth {
 public:
  int depth() const { return depth_; }

  void feed(char c) {
    if (c == '\n' && open_.empty()) {
      place_ = Place::key;
      depth_ = table_depth_;
    } else if (place_ == Place::header) {
      if (c == '.') table_depth_ = ++depth_;
    } else if (c == '[' && place_ == Place::key && open_.empty()) {
      place_ = Place::header;
      table_depth_ = depth_ = 1;
    } else if (place_ == Place::key && (c == '.' || c == '=')) {
      ++depth_;
      if (c == '=') place_ = Place::value;
    } else if (c == '[' || (c == '{' && place_ == Place::value)) {
      open_.push_back({c == '[' ? Place::value : Place::key, c == '[' ? depth_ + 1 : depth_});
      start_element();
    } else if (c == ',' && !open_.empty()) {
      start_element();
    } else if ((c == ']' || c == '}') && !open_.empty()) {
      open_.pop_back();
      place_ = Place::value;
    }
  }

 private:
  enum class Place { header, key, value };
  /// An array or an inline table, with the state in which each of its elements starts.
  struct Container {
    Place place;
    int depth;
  };

  void start_element() {
    place_ = open_.back().place;
    depth_ = open_.back().depth;
  }

  Place place_ = Place::key;
  int table_depth_ = 0, depth_ = 0;
  std::vector<Container> open_;
};

}  // namespace

void check_toml_nesting(std::string_view text, const fs::path& file) {
  TomlDepth scanner;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"' || text[i] == '\'')
      i = end_of_toml_string(text, i);
    else if (text[i] == '#')
      i = std::min(text.find('\n', i), text.size()) - 1;
    else
      scanner.feed(text[i]);
    if (scanner.depth() > kMaxNesting)
      fail(ErrorKind::input, "{}:{}: {}", file.native(), std::ranges::count(text.substr(0, i), '\n') + 1,
           nesting_error("keys, tables or arrays"));
  }
}

}  // namespace o2lab

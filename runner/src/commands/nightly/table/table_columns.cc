// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/table/table_columns.h"

#include <cctype>
#include <utility>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

std::vector<std::vector<std::string>> split_table_columns(const std::string& line, const std::string& place) {
  std::vector<std::vector<std::string>> columns(1);
  char quote = 0;
  bool is_in_word = false;
  for (size_t i = 0; i < line.size() && (is_in_word || line[i] != '#'); ++i) {
    const char c = line[i];
    if (quote == 0 && (c == '|' || std::isspace(static_cast<unsigned char>(c)) != 0)) {
      if (c == '|') columns.emplace_back();
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) columns.back().emplace_back();
    std::string& word = columns.back().back();
    if (quote == 0 ? c == '"' || c == '\'' : c == quote)
      quote = quote == 0 ? c : '\0';
    else if (c == '\\' && i + 1 == line.size())
      fail(ErrorKind::input, "{}: the row ends with a backslash: write each row on one line", place);
    else if (c == '\\' && (quote == 0 || (quote == '"' && contains("\"\\$`", line.substr(i + 1, 1)))))
      word += line[++i];
    else
      word += c;
  }
  if (quote != 0)
    fail(ErrorKind::input, "{0}: the quote {1} is not closed: close it, or write \\{1}", place, quote);
  return columns;
}

}  // namespace o2lab

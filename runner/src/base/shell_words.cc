// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/shell_words.h"

namespace o2lab {

std::string shell_quoted(const std::string& word) {
  std::string out = "'";
  for (const char c : word) {
    if (c == '\'')
      out += "'\\''";
    else
      out += c;
  }
  return out + "'";
}

std::string shell_line(const std::vector<std::string>& words) {
  std::string out;
  for (const std::string& word : words) {
    const bool plain =
        !word.empty() &&
        word.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./=:,+@%") ==
            std::string::npos;
    out += (out.empty() ? "" : " ") + (plain ? word : shell_quoted(word));
  }
  return out;
}

}  // namespace o2lab

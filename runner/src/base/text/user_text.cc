// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/user_text.h"

#include <iconv.h>

#include <algorithm>
#include <cstdint>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

/// Converts UTF-16 to UTF-8. Invalid UTF-16 is returned unchanged, so that a partial conversion is not
/// mistaken for the whole text.
std::string from_utf16(std::string in) {
  iconv_t converter = ::iconv_open("UTF-8", "UTF-16");
  if (reinterpret_cast<intptr_t>(converter) == -1) return in;
  std::string out(2 * in.size(), '\0');
  char *from = in.data(), *to = out.data();
  size_t left = in.size(), room = out.size();
  ::iconv(converter, &from, &left, &to, &room);
  ::iconv_close(converter);
  out.resize(out.size() - room);
  return left == 0 ? out : in;
}

}  // namespace

std::string normalize_user_text(std::string_view saved) {
  std::string converted;
  if (saved.starts_with("\xFF\xFE") || saved.starts_with("\xFE\xFF")) {
    converted = from_utf16(std::string(saved));
    saved = converted;
  }
  if (saved.starts_with("\xEF\xBB\xBF")) saved.remove_prefix(3);
  std::string out;
  out.reserve(saved.size());
  for (const char c : saved) {
    while (c == '\n' && out.ends_with('\r')) out.pop_back();
    out += c;
  }
  return out;
}

std::string read_user_text_file(const fs::path& file, const SizeLimit& limit) try {
  return normalize_user_text(read_file_within_limit(file, limit));
} catch (const Error& unreadable) {
  throw Error(ErrorKind::input, unreadable.what());
}

std::string with_plain_spaces_and_quotes(std::string text) {
  constexpr std::pair<std::string_view, std::string_view> kPlain[] = {
      {"\u00a0", " "}, {"\u201c", "\""}, {"\u201d", "\""}, {"\u2018", "'"}, {"\u2019", "'"}};
  for (const auto& [fancy, plain] : kPlain)
    for (size_t at = 0; (at = text.find(fancy, at)) != std::string::npos;)
      text.replace(at, fancy.size(), plain);
  return text;
}

std::vector<std::string> read_typed_lines(const fs::path& file) {
  std::string text = with_plain_spaces_and_quotes(read_user_text_file(file, size_limit::kList));
  if (text.find('\0') != std::string::npos)
    fail(ErrorKind::input, "{}: the file contains a NUL: save it as UTF-8 text", file.native());
  std::ranges::replace(text, '\r', '\n');
  return split_lines(text);
}

}  // namespace o2lab

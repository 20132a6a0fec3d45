// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/valid_text.h"

#include <algorithm>

namespace o2lab {

namespace {

bool allowed_in_xml(uint32_t code) {
  if (code < 0x20) return code == '\t' || code == '\n';
  return code != 0x7F && code != 0xFFFE && code != 0xFFFF;
}

}  // namespace

Utf8Char decode_first_utf8_char(std::string_view text) {
  const auto byte = [&](size_t i) { return static_cast<uint8_t>(text[i]); };
  const uint8_t first = byte(0);
  if (first < 0x80) return {first, 1};
  const size_t length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2;
  if (first < 0xC2 || first > 0xF4 || text.size() < length) return {};
  uint32_t code = first & (0x7FU >> length);
  for (size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xC0) != 0x80) return {};
    code = code << 6 | (byte(i) & 0x3FU);
  }
  const uint32_t min_code = length == 4 ? 0x10000 : length == 3 ? 0x800 : 0x80;
  if (code < min_code || code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF)) return {};
  return {code, length};
}

std::string to_valid_utf8(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const size_t length = decode_first_utf8_char(text).length;
    out += length == 0 ? kReplacementChar : text.substr(0, length);
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  return out;
}

std::string to_valid_xml_text(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const Utf8Char c = decode_first_utf8_char(text);
    if (c.length == 0) {
      out += kReplacementChar;
    } else if (allowed_in_xml(c.code)) {
      out += text.substr(0, c.length);
    }
    text.remove_prefix(std::max<size_t>(c.length, 1));
  }
  return out;
}

std::string to_truncated_line(std::string_view text, size_t limit) {
  std::string out = to_valid_xml_text(text);
  std::replace(out.begin(), out.end(), '\n', ' ');
  std::replace(out.begin(), out.end(), '\t', ' ');
  while (!out.empty() && out.back() == ' ') out.pop_back();
  if (out.size() <= limit) return out;
  size_t cut = limit < 3 ? 0 : limit - 3;
  while (cut > 0 && (static_cast<uint8_t>(out[cut]) & 0xC0) == 0x80) --cut;
  return out.substr(0, cut) + "...";
}

}  // namespace o2lab

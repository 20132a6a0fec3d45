// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <sstream>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "judge/failure/headline.h"

namespace o2lab {
std::string strip_terminal_escapes(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\r') continue;
    if (text[i] != '\x1b') {
      out += text[i];
      continue;
    }
    if (i + 1 >= text.size()) break;
    const char type = text[++i];
    if (type == '[') {
      while (i + 1 < text.size() && !(text[i + 1] >= '@' && text[i + 1] <= '~')) ++i;
      ++i;
    } else if (type == ']') {
      while (i + 1 < text.size() && text[i + 1] != '\a' && text[i + 1] != '\x1b' && text[i + 1] != '\n') ++i;
      if (i + 1 < text.size() && text[i + 1] == '\a') ++i;
    }
  }
  return out;
}

std::string escape_html(std::string_view text) {
  std::string out;
  for (const char c : to_valid_xml_text(text)) {
    switch (c) {
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '"':
        out += "&quot;";
        break;
      case '\'':
        out += "&#39;";
        break;
      default:
        out += c;
    }
  }
  return out;
}

std::string percent_encode_path(std::string_view path) {
  std::string out;
  for (const char c : path) {
    const bool is_unreserved = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                               std::string_view("-._~/").find(c) != std::string_view::npos;
    if (is_unreserved)
      out += c;
    else
      out += fmt::format("%{:02X}", static_cast<uint8_t>(c));
  }
  // A URL that starts with two slashes would be read as a host name.
  const size_t slashes = out.find_first_not_of('/');
  return slashes == std::string::npos || slashes < 2 ? out : out.substr(slashes - 1);
}

std::string full_failure_reason(const CaseResult& result) {
  if (result.messages.empty() || headline_from_evidence(result, result.messages.front()))
    return result.reason();
  const std::string& text = result.messages.front().text;
  return result.failure == FailureClass::none ? text : fmt::format("{}: {}", result.label(), text);
}

std::string first_line(const CaseKernelReport& report) {
  return first_line(report.text);
}

std::string head(std::string_view text, size_t lines) {
  size_t at = 0;
  while (lines-- > 0) {
    const size_t newline = text.find('\n', at);
    if (newline == std::string_view::npos) return std::string(text);
    at = newline + 1;
  }
  return std::string(text.substr(0, at));
}

std::string tail(std::string_view text, size_t lines) {
  size_t at = text.ends_with('\n') ? text.size() - 1 : text.size();
  while (lines-- > 0) {
    const size_t newline = at == 0 ? std::string_view::npos : text.rfind('\n', at - 1);
    if (newline == std::string_view::npos) return std::string(text);
    at = newline;
  }
  return std::string(text.substr(at + 1));
}

std::string interval_bounds_text(const Interval& i) {
  if (i.lower && i.upper && *i.lower > Duration::zero())
    return fmt::format("{} to {}", human(*i.lower), human(*i.upper));
  if (i.upper) return "at most " + human(*i.upper);
  if (i.lower) return "at least " + human(*i.lower);
  return "not bounded";
}

std::string approximate_duration(Duration duration) {
  const double s = to_seconds(duration);
  return s < 120 ? fmt::format("{:.0f} s", std::ceil(s / 10) * 10)
                 : fmt::format("{:.0f} min", std::round(s / 60));
}

std::string host_of(const RunResult& run) {
  const auto name = run.host.find("name");
  return name == run.host.end() ? "" : name->second;
}

}  // namespace o2lab

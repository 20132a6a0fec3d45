// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/line_wrapper.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/text/parse_json.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

/// Drops colour sequences, and replaces other control characters and no-break spaces by spaces.
std::string without_terminal_codes(std::string_view text) {
  const auto is_special = [](unsigned char c) { return c < ' ' || c == 0x7F || c == 0xC2; };
  std::string out(text.begin(), std::ranges::find_if(text, is_special));
  for (size_t i = out.size(); i < text.size(); ++i) {
    const auto next = static_cast<unsigned char>(i + 1 < text.size() ? text[i + 1] : '\0');
    if (text[i] == '\033' && next == '[') {
      i = std::min(text.find_first_not_of("0123456789;?", i + 2), text.size());
    } else if (text[i] == '\xC2' && next >= 0x80 && next <= 0xA0) {
      out += ' ';
      ++i;
    } else {
      out += text[i] != '\xC2' && is_special(text[i]) ? ' ' : text[i];
    }
  }
  return out;
}

/// Reads the records of `journalctl -o json`, container engines and log collectors. Other text is unchanged.
std::string json_record_as_text(std::string_view text) {
  const nlohmann::json record = try_parse_json(text);
  const auto field = [&](std::initializer_list<const char*> keys) {
    for (const char* key : keys)
      if (record.contains(key) && record[key].is_string()) return record[key].get<std::string>();
    return std::string();
  };
  const std::string message = field({"MESSAGE", "message", "msg", "log", "line", "_raw"});
  if (message.empty()) return std::string(text);
  std::string time = field({"@timestamp", "timestamp", "time"});
  if (const auto microseconds =
          parse_number<double>(field({"__REALTIME_TIMESTAMP", "__MONOTONIC_TIMESTAMP"})))
    time = "[" + std::to_string(*microseconds / 1e6) + "]";
  const std::string host = field({"_HOSTNAME", "hostname", "host"});
  std::string sender = field({"SYSLOG_IDENTIFIER", "_COMM", "ident", "program"});
  if (host.empty() && sender.empty()) return time + " " + message;
  sender = sender.empty() || sender == "kernel" ? "kernel" : sender + "[" + field({"_PID", "pid"}) + "]";
  return time + " " + host + " " + sender + ": " + message;
}

/// The escapes of HTML and rsyslog.
void decode_log_escapes(std::string& text) {
  constexpr std::pair<std::string_view, std::string_view> kEscapes[] = {
      {"&lt;", "<"},   {"&gt;", ">"},  {"&quot;", "\""}, {"&#39;", "'"},
      {"&nbsp;", " "}, {"&amp;", "&"}, {"#011", " "},    {"#012", " "}};
  if (text.find('&') == std::string::npos && !contains(text, "#01")) return;
  for (const auto& [escape, plain] : kEscapes)
    for (size_t at = text.find(escape); at != std::string::npos; at = text.find(escape, at + 1))
      text.replace(at, escape.size(), plain);
}

/// A line in quotes comes from CSV or a JSON array, such as Ansible's, and one in backticks from Markdown.
void remove_enclosing_marks(std::string& text) {
  constexpr std::string_view kRepeated = " times: [";
  for (const std::string_view tag : {"<br>", "<br/>", "<br />", "<BR>"})
    if (text.ends_with(tag)) text.resize(text.size() - tag.size());
  if (text.ends_with("\",")) text.pop_back();
  if (text.ends_with('"') || text.ends_with('`')) {
    const size_t start = text.find(text.back());
    if (start + 1 == text.size() ||
        (start != text.find_first_not_of(' ') && text[start - 1] != '=' && text[start - 1] != ','))
      return;
    text.pop_back();
    text[start] = ' ';
    for (size_t at = text.find("\",\""); at != std::string::npos; at = text.find("\",\"", at))
      text.replace(at, 3, " ");
  } else if (text.ends_with(']')) {
    const size_t start = text.find("message repeated "), end = text.find(kRepeated, start);
    if (end != std::string::npos) text.erase(start, end + kRepeated.size() - start).pop_back();
  }
}

}  // namespace

std::string unwrapped_log_line(std::string_view text) {
  std::string plain = text.starts_with('{') ? without_terminal_codes(json_record_as_text(text))
                                            : without_terminal_codes(text);
  plain.erase(plain.find_last_not_of(' ') + 1);
  remove_enclosing_marks(plain);
  decode_log_escapes(plain);
  return plain;
}

}  // namespace o2lab

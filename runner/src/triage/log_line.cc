// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/log_line.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/strings.h"
#include "console/console_line.h"

namespace o2lab {

namespace {

constexpr size_t kNowhere = std::string_view::npos;

void skip_any_of(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

/// Removes a prefix of this shape, and the spaces after it. In `shape`, 9 stands for digits, a for letters,
/// and a space for any number of spaces.
bool skip_shape(std::string_view& text, std::string_view shape) {
  size_t at = 0;
  for (const char wanted : shape) {
    const auto fits = [wanted](char c) {
      if (wanted == '9') return c >= '0' && c <= '9';
      if (wanted == 'a') return ((c | ' ') >= 'a' && (c | ' ') <= 'z') || (c & 0x80) != 0 || c == '.';
      return c == wanted;
    };
    const size_t start = at;
    while (at < text.size() && fits(text[at])) ++at;
    if (at == start && wanted != ' ') return false;
  }
  text.remove_prefix(at);
  skip_any_of(text, " ");
  return true;
}

std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find(' '));
  text.remove_prefix(word.size());
  skip_any_of(text, " ");
  return word;
}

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

/// The dates of syslog, of the short formats of journalctl, and of `dmesg --time-format iso`.
std::string take_date(std::string_view& text) {
  const std::string_view start = text;
  for (const std::string_view shape : {"a 9 9:9:", "9-9-9T9:9:", "9-9-9 9:9:", "a 9-9-9 9:9:9 "}) {
    if (!skip_shape(text, shape)) continue;
    take_word(text);  // the seconds and the time zone
    return trimmed(start.substr(0, start.size() - text.size()));
  }
  return {};
}

/// The time stamps of printk, `dmesg -T`, `dmesg -H` and `dmesg -d`.
std::string take_bracketed_time(std::string_view& text) {
  if (!text.starts_with('[')) return {};
  const size_t end = text.substr(0, 48).find(']');
  if (end == kNowhere) return {};
  const std::string_view inside = text.substr(1, end - 1);
  const size_t colon = inside.find(':');
  std::string_view digits = inside.substr(colon == kNowhere || colon == 0 ? 0 : colon - 1);
  // List archives replace no-break spaces by question marks.
  skip_any_of(digits, " +?");
  if (!skip_shape(digits, colon == kNowhere ? "9.9" : "9:9")) return {};
  text.remove_prefix(end + 1);
  skip_any_of(text, "?");
  skip_any_of(text, " ");
  return trimmed(inside, " ?");
}

void skip_log_level(std::string_view& text) {
  // `dmesg -r`, `dmesg -x`, and /dev/kmsg or the extended netconsole
  for (const std::string_view shape : {"<9>", "kern :a :", "9,9,9,-;"}) skip_shape(text, shape);
}

/// Takes "HOST kernel:" or, after a date, the host of any other sender.
void take_sender(std::string_view& text, bool has_date, LogLine& line) {
  if (skip_shape(text, "kernel:")) return;
  std::string_view rest = text;
  if (has_date) skip_shape(rest, "[9]");  // the pid in the log of Pacemaker 1
  const std::string_view host = take_word(rest);
  if (host.empty() || host.ends_with(':') || host.front() == '[' || host.front() == '(') return;
  if (rest.starts_with("kern.")) take_word(rest);
  if (!skip_shape(rest, "kernel:") && !skip_shape(rest, "kernel - - -")) {
    std::string_view message = rest;
    const std::string_view tag = take_word(message);
    if (!has_date && !(tag.ends_with("]:") && !line.time.empty())) return;
    // A line from netconsole has a host, but no tag.
    line.is_from_program = tag.ends_with(':') || tag.starts_with("pacemaker");
  }
  line.host = host;
  text = rest;
}

/// Returns a record of `journalctl -o json` in the format short-monotonic, and other text unchanged.
std::string journal_record_as_text(std::string_view text) {
  const nlohmann::json record = nlohmann::json::parse(text, nullptr, false);
  if (!record.contains("MESSAGE")) return std::string(text);
  const auto field = [&](const char* key, const char* fallback) {
    return record.contains(key) && record[key].is_string() ? record[key].get<std::string>() : fallback;
  };
  const std::string sender = field("SYSLOG_IDENTIFIER", "unknown");
  const double microseconds = parse_number<double>(field("__MONOTONIC_TIMESTAMP", "")).value_or(0);
  return "[" + std::to_string(microseconds / 1e6) + "] " + field("_HOSTNAME", "localhost") + " " + sender +
         (sender == "kernel" ? "" : "[" + field("_PID", "0") + "]") + ": " + field("MESSAGE", "");
}

}  // namespace

LogLine parse_log_line(std::string_view text) {
  const std::string plain = text.starts_with('{') ? without_terminal_codes(journal_record_as_text(text))
                                                  : without_terminal_codes(text);
  std::string_view rest = plain;
  LogLine line;
  skip_any_of(rest, " >|");
  if (!skip_shape(rest, "<9>1")) skip_log_level(rest);  // RFC 5424 has a version after the level
  line.time = take_date(rest);
  // Only dmesg writes a decimal comma, and it names no host.
  const bool has_date = !line.time.empty() && !contains(line.time, ",");
  if (line.time.empty()) line.time = take_bracketed_time(rest);
  take_sender(rest, has_date, line);
  if (!line.is_from_program) {
    // An unknown prefix, such as the file name that grep prints.
    if (const size_t tag = line.time.empty() ? rest.find(" kernel: ") : kNowhere; tag != kNowhere) {
      rest.remove_prefix(rest.substr(0, tag).rfind(' ') + 1);
      take_sender(rest, false, line);
    }
    skip_log_level(rest);
    if (std::string time = take_bracketed_time(rest); line.time.empty()) line.time = std::move(time);
    // A second time stamp inside a message is that of another message, which has interrupted the first.
    if (line.time.empty() || rest.starts_with('[')) {
      const ConsoleLine console = parse_console_line(rest);
      line.caller = console.caller;
      rest = console.body;
    }
  }
  line.message = trimmed(rest);
  return line;
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/log_line.h"

#include <algorithm>
#include <cctype>

#include "base/text/strings.h"
#include "console/console_line.h"
#include "triage/kernel_message.h"
#include "triage/line_wrapper.h"

namespace o2lab {

namespace {

constexpr size_t kNowhere = std::string_view::npos;
constexpr size_t kMaxPrefixBytes = 200, kMaxPrefixShapes = 16;

void skip_any_of(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

/// Removes a prefix of this shape, and the spaces after it. In `shape`, 9 stands for digits, ~ for letters,
/// and a space for any number of spaces.
bool skip_shape(std::string_view& text, std::string_view shape) {
  size_t at = 0;
  for (const char wanted : shape) {
    const auto fits = [wanted](char c) {
      if (wanted == '9') return c >= '0' && c <= '9';
      if (wanted == '~') return ((c | ' ') >= 'a' && (c | ' ') <= 'z') || (c & 0x80) != 0 || c == '.';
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

/// The dates of syslog, of the short formats of journalctl, of `dmesg --time-format iso` and of date(1).
std::string take_date(std::string_view& text) {
  const std::string_view start = text;
  for (const std::string_view shape :
       {"~ 9 9:9:", "9-9-9T9:9:", "9-9-9 9:9:", "~ 9-9-9 9:9:9 ", "9/9/9 9:9:", "~ ~ 9 9:9:", "~ 9 9 9:9:"}) {
    if (!skip_shape(text, shape)) continue;
    take_word(text);  // the seconds and the time zone
    if (text.starts_with("UTC ")) take_word(text);
    if (text.starts_with("20") && text.find_first_not_of("0123456789") == 4 && text[4] == ' ')
      take_word(text);
    return trimmed(start.substr(0, start.size() - text.size()));
  }
  if (text.size() > 17 && text[10] == '.' && text[17] == ' ' && skip_shape(text, "9.9"))
    return std::string(start.substr(0, 17));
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
  // A SCSI address, such as [0:0:0:1], or a PCI ID is no time.
  if (colon != kNowhere && inside.find_first_of(" T") == kNowhere && colon != 2) return {};
  if (!skip_shape(digits, colon == kNowhere ? "9.9" : "9:9")) return {};
  text.remove_prefix(end + 1);
  skip_any_of(text, "?");
  skip_any_of(text, " ");
  return trimmed(inside, " ?");
}

void skip_log_level(std::string_view& text) {
  // `dmesg -r`, `dmesg -x`, and /dev/kmsg or the extended netconsole
  for (const std::string_view shape : {"<9>", "kern :~ :", "9,9,9,-;"}) skip_shape(text, shape);
}

/// Mail programs convert bold text to *text*. The kernel's own banners have several asterisks.
std::string_view without_bold_marks(std::string_view text) {
  if (text.size() < 2 || text[0] != '*' || text[1] == '*' || text[1] == ' ') return text;
  text.remove_prefix(1);
  const size_t last = text.find_last_not_of(" \r");
  return last != kNowhere && text[last] == '*' ? text.substr(0, last) : text;
}

bool has_digit(std::string_view word) {
  return std::ranges::any_of(word, [](char c) { return c >= '0' && c <= '9'; });
}

bool could_be_host(std::string_view word) {
  return !word.empty() && !word.ends_with(':') && word != "kernel" &&
         word.find_first_not_of("0123456789-") != kNowhere && std::ranges::all_of(word, [](unsigned char c) {
           return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_' || c == ':' || c == '/';
         });
}

/// Returns the host in a prefix such as "web1: " (pdsh), "[web1] ", "web1 | " or "web1.log:17:" (grep).
std::string host_in_label(std::string_view prefix) {
  std::string word = trimmed(prefix);
  if (word.empty() || !contains(":]|-", word.substr(word.size() - 1))) return {};
  const char separator = word.back();
  word = trimmed(word, " :[]|-");
  if (const size_t end = word.find_last_not_of("0123456789"); end != kNowhere && word[end] == separator)
    word.erase(end);
  // A message can follow a prompt on a serial console.
  return could_be_host(word) && word != "login" && word != "Password" ? word : "";
}

/// Removes a word, such as a host or a file name, if a time stamp follows. Returns what it has removed.
std::string_view take_label(std::string_view& text) {
  const size_t limit = std::min(text.find(' '), kMaxPrefixBytes);
  for (size_t at = 0; at < text.size() && at <= limit; ++at) {
    if (text[at] != ':' && text[at] != '-' && text[at] != ' ') continue;
    std::string_view rest = text.substr(at + 1);
    skip_any_of(rest, " |");
    skip_log_level(rest);
    if (std::string_view stamp = rest; take_date(stamp).empty() && take_bracketed_time(stamp).empty())
      continue;
    const std::string_view label = text.substr(0, text.find_first_not_of(" |", at + 1));
    text = rest;
    return label;
  }
  return {};
}

/// Returns the argument for skip_shape() that matches this prefix with any other numbers.
std::string shape_of_prefix(std::string_view prefix) {
  std::string shape;
  for (char c : prefix) {
    if (c >= '0' && c <= '9') c = '9';
    if (!shape.ends_with(c)) shape += c;
  }
  return shape;
}

}  // namespace

bool is_from_cluster_daemon(std::string_view message) {
  constexpr std::string_view kNames[] = {
      "pacemaker", "corosync",    "openais",   "crmd",           "pengine",      "stonith",     "lrmd",
      "attrd",     "cib",         "fenced",    "fence_",         "dlm_controld", "dlm_stonith", "sbd",
      "qdiskd",    "groupd",      "lvmlockd",  "ocfs2_controld", "gfs_controld", "clvmd",       "rgmanager",
      "clurgmgrd", "o2hbmonitor", "o2cb.init", "mount.ocfs2",    "mount.gfs"};
  return !message.empty() && std::ranges::any_of(kNames, [&](std::string_view name) {
    return message[0] == name[0] && message.starts_with(name);
  });
}

/// Takes "HOST kernel:", or the host of any other sender. Returns true if the line names the kernel. The word
/// after a date can also be the first of the message, so a host needs evidence.
bool LogLineParser::take_sender(std::string_view& text, bool has_date, LogLine& line) {
  if (skip_shape(text, "kernel:")) return true;
  std::string_view rest = text;
  if (has_date) skip_shape(rest, "[9]");  // the pid in the logs of corosync and Pacemaker 1
  const std::string_view host = take_word(rest);
  for (const std::string_view facility : {"kern.", "daemon.", "user.", "<kern.", "<daemon."})
    if (rest.starts_with(facility)) take_word(rest);
  if (host.empty() || host.ends_with(':') || host.front() == '[' || host.front() == '(') return false;
  const bool is_kernel = skip_shape(rest, "kernel:") || skip_shape(rest, "kernel - - -");
  if (!is_kernel) {
    const std::string_view tag = rest.substr(0, rest.find(' '));
    const bool has_pid = tag.ends_with("]:") && !tag.starts_with('[');
    if (!has_date && !(has_pid && (!line.time.empty() || is_from_cluster_daemon(tag)))) return false;
    const bool is_program = has_pid || is_from_cluster_daemon(tag);
    // A line from netconsole has a host, but no tag.
    const bool is_netconsole = !is_program && starts_like_kernel_message(rest);
    if (!has_pid && !hosts_.contains(host)) {
      std::string_view stamp = rest, address = host;
      if (!could_be_host(host) || starts_like_kernel_message(text) ||
          !(is_program || is_netconsole || (has_digit(host) && tag.ends_with(':')) ||
            skip_shape(address, "9.9.9.9") || !take_bracketed_time(stamp).empty()))
        return false;
    }
    line.is_from_program = is_program || (tag.ends_with(':') && !is_netconsole);
  }
  if (hosts_.size() < kMaxLogHosts && !hosts_.contains(host)) hosts_.emplace(host);
  line.host = host;
  text = rest;
  return is_kernel;
}

/// The prefix ends at a time stamp of printk or a well-known message. Later lines, such as stack frames, have
/// neither, so the shape of the prefix is kept.
void LogLineParser::skip_unknown_prefix(std::string_view& text, LogLine& line) {
  const std::string_view start = text;
  for (size_t at = text.find('['); at < kMaxPrefixBytes; at = text.find('[', at + 1)) {
    std::string_view rest = text.substr(at);
    const std::string time = take_bracketed_time(rest);
    if (time.size() < 8 ||
        (time.find('.') != time.size() - 7 && (line.is_from_program || !contains(time, " "))))
      continue;
    text.remove_prefix(at);
    line.is_from_program = false;
    return;
  }
  // A program may quote the kernel, whose own line is then in the log too.
  if (text.substr(0, text.find(' ')).ends_with("]:") && line.is_from_program) return;
  if (text.starts_with("Subject:") || is_from_cluster_daemon(text) || starts_like_kernel_message(text))
    return;
  if (std::ranges::none_of(prefix_shapes_,
                           [&](const std::string& shape) { return skip_shape(text, shape); })) {
    size_t at = text.find_first_of(":]|=;,>");
    for (; at < kMaxPrefixBytes; at = start.find_first_of(":]|=;,>", at + 1)) {
      text = start.substr(at + 1);
      skip_any_of(text, " ");
      if (starts_like_kernel_message(text, KernelStarts::distinctive)) break;
    }
    if (at >= kMaxPrefixBytes) {
      text = start;
      return;
    }
    if (prefix_shapes_.size() == kMaxPrefixShapes) prefix_shapes_.erase(prefix_shapes_.begin());
    prefix_shapes_.push_back(shape_of_prefix(start.substr(0, at + 1)));
  }
  line.is_from_program = false;
  if (line.host.empty()) line.host = host_in_label(start.substr(0, start.size() - text.size()));
}

LogLine LogLineParser::parse(std::string_view text) {
  const std::string plain = unwrapped_log_line(text);
  std::string_view rest = plain, label;
  LogLine line;
  skip_any_of(rest, " >|");
  rest = without_bold_marks(rest);
  if (!skip_shape(rest, "<9>1")) skip_log_level(rest);  // RFC 5424 has a version after the level
  if (std::string_view stamp = rest; take_date(stamp).empty() && take_bracketed_time(stamp).empty())
    label = take_label(rest);
  // A collector puts its own date before that of the node.
  for (std::string date = take_date(rest); !date.empty(); date = take_date(rest)) line.time = std::move(date);
  const bool has_date = !line.time.empty();
  if (!has_date) line.time = take_bracketed_time(rest);
  bool is_kernel = take_sender(rest, has_date, line) ||
                   (!has_date && !line.time.empty() && line.host.empty() && !contains(line.time, ":"));
  if (const size_t tag = is_kernel || line.is_from_program ? kNowhere : rest.find(" kernel: ");
      tag != kNowhere) {
    rest.remove_prefix(rest.substr(0, tag).rfind(' ') + 1);
    is_kernel = take_sender(rest, false, line);
  }
  if (!is_kernel) skip_unknown_prefix(rest, line);
  if (line.host.empty()) line.host = host_in_label(label);
  if (!line.is_from_program) {
    skip_log_level(rest);
    if (std::string time = take_bracketed_time(rest); line.time.empty()) line.time = std::move(time);
    // A second time stamp inside a message is that of another message, which has interrupted the first.
    if (line.time.empty() || rest.starts_with('[')) {
      const ConsoleLine console = parse_console_line(rest);
      line.caller = console.caller;
      rest = console.body;
    }
  }
  line.message = trimmed(without_bold_marks(rest));
  // dlm_controld starts its messages with the uptime in whole seconds.
  if (line.time.empty() && skip_shape(rest, "dlm_controld[9]:"))
    if (const std::string_view uptime = take_word(rest); parse_number<uint32_t>(uptime)) line.time = uptime;
  return line;
}

}  // namespace o2lab

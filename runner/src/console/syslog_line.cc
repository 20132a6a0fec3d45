// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/syslog_line.h"

#include "base/text/strings.h"

namespace o2lab {

std::optional<SyslogLine> parse_syslog_line(std::string_view trace_line) {
  constexpr std::string_view kMarker = ": tracing_mark_write: ", kDate = "Dec 31 11:46:02 ";
  const size_t marker = trace_line.find(kMarker);
  if (marker == std::string_view::npos) return std::nullopt;
  std::string_view rest = trace_line.substr(marker + kMarker.size());
  if (rest.size() <= kDate.size()) return std::nullopt;
  for (size_t i = 0; i < kDate.size(); ++i)
    if ((kDate[i] == ' ' || kDate[i] == ':') && rest[i] != kDate[i]) return std::nullopt;
  rest.remove_prefix(kDate.size());
  const size_t colon = rest.find(": ");
  if (colon == std::string_view::npos || rest.find(' ') < colon) return SyslogLine{"syslog", trimmed(rest)};
  SyslogLine out{std::string(rest.substr(0, rest.find_first_of("[:"))), trimmed(rest.substr(colon + 1))};
  // A program whose stderr goes to syslog has already put its name before the text.
  if (const std::string name = out.program + ": "; out.text.starts_with(name)) out.text.erase(0, name.size());
  return out;
}

}  // namespace o2lab

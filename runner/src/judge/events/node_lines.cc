// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/events/node_lines.h"

#include <map>

#include "base/text/strings.h"
#include "console/console_line.h"

namespace o2lab {

namespace {

/// o2dlm prints "… domain X ( 1 2 ) 2 nodes" without KERN_CONT, so each part arrives as a line.
bool continues_member_list(const std::string& earlier, const std::string& text) {
  return earlier.starts_with("o2dlm: ") && !earlier.ends_with(" nodes") &&
         (text == "(" || text.starts_with(") ") || parse_number<int>(text).has_value());
}

}  // namespace

bool is_noise_of_lab(std::string_view console_line) {
  for (const char* text :
       {"CE: hpet increased min_delta_ns", "hrtimer: interrupt took ", "o2lab: ready node="})
    if (contains(console_line, text)) return true;
  if (contains(console_line, " callbacks suppressed"))
    return contains(console_line, "seq_read_iter: ") || contains(console_line, "seq_read: ");
  if (!contains(console_line, " .next function ")) return false;
  for (const char* function :
       {" lockres_seq_next ", " sc_seq_next ", " nst_seq_next ", " ocfs2_dlm_seq_next ", " table_seq_next "})
    if (contains(console_line, function)) return true;
  return false;
}

std::vector<NodeLine> node_lines(const std::vector<Event>& events) {
  std::vector<NodeLine> out;
  std::map<int, size_t> last_console_line;
  for (const Event& event : events) {
    if (event.is(event_type::kSyslogLine))
      out.push_back(
          {event.at, event.node, event.fields.value("program", ""), event.fields.value("text", "")});
    if (!event.is(event_type::kConsoleLine)) continue;
    const std::string raw = event.fields.value("printed", event.fields.value("text", ""));
    const ConsoleLine line = parse_console_line(raw);
    const std::string text(line.body.substr(0, line.body.find_last_not_of(" \r") + 1));
    if (text.empty() || is_noise_of_lab(text)) continue;
    if (const auto last = last_console_line.find(event.node);
        last != last_console_line.end() && continues_member_list(out[last->second].text, text)) {
      out[last->second].text += " " + text;
      continue;
    }
    last_console_line[event.node] = out.size();
    out.push_back({event.at, event.node, line.stamped ? "kernel" : "console", text});
  }
  return out;
}

}  // namespace o2lab

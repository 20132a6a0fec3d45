// SPDX-License-Identifier: GPL-2.0-or-later
// Formats and parses the lines of events.jsonl.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/event_log.h"

namespace o2lab {

/// Returns the line of an event, with its newline. `wall_offset`: wall clock minus the event's clock, in ns.
std::string format_event(const Event& event, int64_t wall_offset);
/// Returns nullopt for a line that is not an event, for example an incomplete line whose writer was killed.
std::optional<Event> parse_event(std::string_view line);

/// The parts of one line of events.jsonl, with the "fields" object left unparsed. The views point into the
/// line.
struct RawEventLine {
  int64_t ns = 0;
  int lab = 0;
  int node = 0;
  std::string_view wall, source, kind;
  std::string_view fields;              ///< the event's "fields" object as unparsed JSON text
  std::string_view text_from_node_key;  ///< the rest of the line, starting at the JSON key "node"
};
/// Reads the head of a line without the JSON parser, which is many times slower. Returns nullopt unless the
/// line has the layout of format_event(). Does not validate "fields".
std::optional<RawEventLine> split_event_line(std::string_view line);
/// Appends the event line `head` to `out`, with its timestamp replaced by `ns` and its lab number by `lab`.
/// The wall clock time is kept.
void append_retimed_event(std::string& out, const RawEventLine& head, int64_t ns, int lab);

}  // namespace o2lab

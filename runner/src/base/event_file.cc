// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/event_file.h"

#include <fmt/format.h>

#include <charconv>

#include "base/text/parse_json.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

/// Parses a line of events.jsonl from left to right. After the first mismatch, `ok` stays false.
struct LineCursor {
  std::string_view rest;
  bool ok = true;

  bool skip(std::string_view text) {
    const bool found = rest.starts_with(text);
    if (found) rest.remove_prefix(text.size());
    return found;
  }
  template <class Number>
  void number(std::string_view key, Number& out) {
    ok = ok && skip(key);
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), out);
    ok = ok && error == std::errc();
    rest.remove_prefix(static_cast<size_t>(end - rest.data()));
  }
  /// Consumes the text `key`, which ends with an opening quote, and stores the following JSON string in
  /// `out`. The string must contain no escapes.
  void text(std::string_view key, std::string_view& out) {
    ok = ok && skip(key);
    out = rest.substr(0, rest.find('"'));
    rest.remove_prefix(out.size());
    ok = ok && skip("\"") && out.find('\\') == std::string_view::npos;
  }
};

}  // namespace

std::string format_event(const Event& event, int64_t wall_offset) {
  nlohmann::ordered_json line;
  line["ns"] = to_ns(event.at);
  line["wall"] = wall_time(event.at + Duration(wall_offset - wall_offset_ns()));
  if (event.lab != 0) line["lab"] = event.lab;
  line["node"] = event.node;
  line["source"] = event.source;
  line["kind"] = event.kind;
  line["fields"] = event.fields;
  // Console text may contain any bytes: json_text() replaces invalid UTF-8 instead of throwing.
  return json_text(line) + "\n";
}

std::optional<RawEventLine> split_event_line(std::string_view line) {
  if (line.ends_with('\n')) line.remove_suffix(1);
  LineCursor in{line};
  RawEventLine head;
  in.number(R"({"ns":)", head.ns);
  in.text(R"(,"wall":")", head.wall);
  if (in.rest.starts_with(R"(,"lab":)")) in.number(R"(,"lab":)", head.lab);
  head.text_from_node_key = in.rest;
  in.number(R"(,"node":)", head.node);
  in.text(R"(,"source":")", head.source);
  in.text(R"(,"kind":")", head.kind);
  if (!in.ok || !in.skip(R"(,"fields":)") || !in.rest.ends_with('}')) return std::nullopt;
  head.fields = in.rest.substr(0, in.rest.size() - 1);
  return head;
}

std::optional<Event> parse_event(std::string_view line) {
  if (const std::optional<RawEventLine> head = split_event_line(line))
    if (nlohmann::json fields = try_parse_json(head->fields); !fields.is_discarded())
      return Event{from_ns(head->ns),       head->node,        std::string(head->source),
                   std::string(head->kind), std::move(fields), head->lab};
  nlohmann::json parsed = try_parse_json(line);
  if (!parsed.is_object() || !parsed.contains("ns")) return std::nullopt;
  Event event{from_ns(parsed.value("ns", int64_t{0})), parsed.value("node", 0), parsed.value("source", ""),
              parsed.value("kind", "")};
  if (parsed.contains("fields")) event.fields = std::move(parsed["fields"]);
  event.lab = parsed.value("lab", 0);
  return event;
}

void append_retimed_event(std::string& out, const RawEventLine& head, int64_t ns, int lab) {
  out.append(R"({"ns":)").append(std::to_string(ns)).append(R"(,"wall":")").append(head.wall).append("\"");
  if (lab != 0) out.append(R"(,"lab":)").append(std::to_string(lab));
  out.append(head.text_from_node_key).append("\n");
}

}  // namespace o2lab

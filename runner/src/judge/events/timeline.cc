// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/events/timeline.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "base/text/valid_text.h"
#include "console/guest_clock.h"
#include "fault/fault_table.h"
#include "incident/incident.h"
#include "incident/recovery_message.h"
#include "stack/dlm_line.h"

namespace o2lab {

namespace {

std::string text_field(const Event& e, const char* key) {
  const auto found = e.fields.is_object() ? e.fields.find(key) : e.fields.end();
  if (!e.fields.is_object() || found == e.fields.end()) return "";
  return found->is_string() ? found->get<std::string>() : json_text(*found);
}

std::string fault_label(const Event& e, const char* description) {
  if (std::string text = text_field(e, "text"); !text.empty()) return text;
  std::string out = description;
  for (const char* key : {"disk", "fault", "of", "operations", "delay_ms", "bytes_per_second", "percent"})
    if (const std::string value = text_field(e, key); !value.empty())
      out += fmt::format("{}{}", out == description ? ": " : " ", value);
  if (const std::string path = text_field(e, "path"); !path.empty()) out += ", path " + path;
  return out;
}

class TimeSpanBuilder {
 public:
  explicit TimeSpanBuilder(TimePoint to) : to_(to) {}

  void begin(const std::string& key, Span span) {
    if (open_.count(key) > 0) return;
    open_[key] = out_.size();
    span.to = to_;
    span.still_in_progress = true;
    out_.push_back(std::move(span));
  }
  void end(const std::string& key, TimePoint at) {
    const auto found = open_.find(key);
    if (found == open_.end()) return;
    out_[found->second].to = at;
    out_[found->second].still_in_progress = false;
    open_.erase(found);
  }
  void end_all(const std::string& prefix, TimePoint at) {
    std::vector<std::string> keys;
    for (const auto& [key, index] : open_)
      if (key.rfind(prefix, 0) == 0) keys.push_back(key);
    // A span that is cut off because its node stopped is not marked as finished, because its state lasted
    // until the node stopped.
    for (const std::string& key : keys) {
      out_[open_.at(key)].to = at;
      open_.erase(key);
    }
  }
  bool is_open(const std::string& key) const { return open_.count(key) > 0; }
  /// Returns the key of the most recently started unfinished span whose key begins with `prefix`, or an empty
  /// string if there is none.
  std::string last_open(const std::string& prefix) const {
    std::string best;
    for (const auto& [key, index] : open_)
      if (key.rfind(prefix, 0) == 0 && (best.empty() || index > open_.at(best))) best = key;
    return best;
  }
  std::vector<Span> take() {
    std::stable_sort(out_.begin(), out_.end(), [](const Span& a, const Span& b) { return a.from < b.from; });
    return std::move(out_);
  }

 private:
  TimePoint to_;
  std::vector<Span> out_;
  std::map<std::string, size_t> open_;
};

/// Records a span for the time in which a node's wall clock is wrong: from a clock jump until a jump back
/// cancels it.
void track_clock_steps(TimeSpanBuilder& spans, const Event& e, std::map<int, int64_t>& clock_offsets) {
  if (e.is(event_type::kNodeGone)) clock_offsets.erase(e.node);  // the clock is right after a restart
  if (!e.is(event_type::kClockStep)) return;
  const std::string key = fmt::format("node {} clock", e.node);
  clock_offsets[e.node] += e.fields.value("seconds", int64_t{0});
  spans.end(key, e.at);
  if (clock_offsets[e.node] == 0) return;
  spans.begin(key, {Span::Kind::fault,
                    e.node,
                    0,
                    e.at,
                    {},
                    true,
                    fmt::format("clock is off by {:+} s", clock_offsets[e.node]),
                    e.source});
}

void track_faults(TimeSpanBuilder& spans, const Event& e) {
  for (const FaultEvents& events : fault_span_events()) {
    if (!e.is(events.begin) && !e.is(events.end)) continue;
    const std::string kind = fmt::format("fault {} {} ", e.node, events.begin.kind);
    if (e.is(events.begin)) {
      spans.begin(kind + json_text(e.fields),
                  {Span::Kind::fault, e.node, 0, e.at, {}, true, fault_label(e, events.label), e.source});
    } else {
      const std::string exact = kind + json_text(e.fields);
      spans.end(spans.is_open(exact) ? exact : spans.last_open(kind), e.at);
    }
  }
}

void track_membership_and_connections(TimeSpanBuilder& spans, const Event& e) {
  if (!e.is(event_type::kMembershipChange) && !e.is(event_type::kO2netConnectionChanged)) return;
  const int peer = std::atoi(text_field(e, "node").c_str());
  const std::string change = text_field(e, "event");
  if (e.is(event_type::kMembershipChange) && text_field(e, "class") == "global" && peer != e.node) {
    const std::string key = fmt::format("node {} member {}", e.node, peer);
    if (change == "up")
      spans.begin(key, {Span::Kind::member, e.node, peer, e.at, {}, true, {}, e.source});
    else if (change == "down")
      spans.end(key, e.at);
  }
  if (e.is(event_type::kO2netConnectionChanged)) {
    const std::string key = fmt::format("node {} connected {}", e.node, peer);
    if (change == "up")
      spans.begin(key, {Span::Kind::connected, e.node, peer, e.at, {}, true, {}, e.source});
    else if (change == "down" || change == "shutdown")
      spans.end(key, e.at);
  }
}

/// fs/dlm also logs a recovery when nodes join, so its recovery begins only with the removal of a member.
void track_recoveries(TimeSpanBuilder& spans, const Event& e) {
  using Kind = FailoverEvent::Kind;
  if (!e.is(event_type::kConsoleLine)) return;
  const std::optional<FailoverEvent> step = parse_recovery_message(text_field(e, "text"));
  if (!step || (step->kind == Kind::member_removed && step->peer == e.node)) return;
  const bool is_replay = step->kind == Kind::replay_began || step->kind == Kind::replay_ended;
  const std::string label =
      title_of(is_replay ? FailoverPhase::journal_replay : FailoverPhase::lock_recovery);
  const std::string key = fmt::format("node {} {} {} {}", e.node, label, step->volume, step->journal);
  if (step->kind == Kind::replay_ended || step->kind == Kind::lock_recovery_ended)
    spans.end(key, e.at);
  else if (is_replay || step->kind == Kind::lock_recovery_began || step->kind == Kind::member_removed)
    spans.begin(key, {Span::Kind::recovery, e.node, step->peer.value_or(0), e.at, {}, true, label, e.source});
}

void track_lockspace_members(TimeSpanBuilder& spans, const Event& e) {
  const std::optional<DlmLine> line = parse_dlm_line(e);
  if (!line || line->member == e.node) return;
  const std::string member = fmt::format("node {} member {} of {}", e.node, line->member, line->lockspace);
  if (line->kind == DlmLine::Kind::added)
    spans.begin(member, {Span::Kind::member, e.node, line->member, e.at, {}, true, {}, e.source});
  if (line->kind == DlmLine::Kind::removed) spans.end(member, e.at);
}

}  // namespace

std::vector<Event> convert_event_times_to_host_clock(std::vector<Event> events) {
  // The events are read backwards, because the guest_clock event with a node's clock calibration is logged
  // only when that boot of the node ends.
  std::map<std::pair<int, int>, GuestClock> clocks;
  for (auto e = events.rbegin(); e != events.rend(); ++e) {
    const std::pair<int, int> node_key{e->lab, e->node};
    if (e->is(event_type::kPowerOn)) clocks.erase(node_key);
    if (e->source != event_source::kTrace) continue;
    if (e->is(event_type::kGuestClock)) {
      clocks.insert_or_assign(node_key, e->fields.at("clock").get<GuestClock>());
      continue;
    }
    const auto clock = clocks.find(node_key);
    if (clock == clocks.end() || !e->fields.contains("guest_s")) continue;
    const auto guest = std::llround(e->fields["guest_s"].get<double>() * 1e9);
    if (const auto moment = clock->second.to_host_time(guest, to_ns(e->at))) {
      e->at = from_ns(moment->ns);
      e->fields["error_ns"] = moment->error_ns;
    }
  }
  std::stable_sort(events.begin(), events.end(), [](const Event& a, const Event& b) { return a.at < b.at; });
  return events;
}

Duration timestamp_uncertainty_of(const Event& event) {
  return std::chrono::nanoseconds(event.fields.value("error_ns", int64_t{0}));
}

std::vector<Span> build_time_spans(const std::vector<Event>& events, TimePoint from, TimePoint to) {
  TimeSpanBuilder spans(to);
  std::map<int, int64_t> clock_offsets;  // seconds by node
  for (const Event& e : events) {
    if (e.at < from || e.at > to) continue;
    const auto node = [&] { return fmt::format("node {} ", e.node); };
    if (e.is(event_type::kPowerOn))
      spans.begin(node(), {Span::Kind::alive, e.node, 0, e.at, {}, true, {}, e.source});
    if (e.is(event_type::kNodeGone)) spans.end_all(node(), e.at);
    track_faults(spans, e);
    track_clock_steps(spans, e, clock_offsets);
    track_membership_and_connections(spans, e);
    track_recoveries(spans, e);
    track_lockspace_members(spans, e);
  }
  return spans.take();
}

bool confirms_fence(const Event& event) {
  if (event.is(event_type::kSbdMessageEffective)) return event.fields.value("kills", false);
  if (!event.is(event_type::kPowerRequestCompleted) || event.fields.value("action", "") == "on") return false;
  const std::string answer = event.fields.value("answer", "");
  return answer == "ok" || answer.starts_with("off: ");
}

}  // namespace o2lab

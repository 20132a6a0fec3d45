// SPDX-License-Identifier: GPL-2.0-or-later
// The event log: the timeline of everything that happens in a run.
#pragma once

#include <cstdio>
#include <functional>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/event_types.h"
#include "base/fd.h"

namespace o2lab {

/// One line of events.jsonl.
struct Event {
  TimePoint at;
  int node = 0;        ///< 1-based node number; 0 for the lab as a whole
  std::string source;  ///< the component that logged the event: a constant of the namespace event_source
  std::string kind;    ///< what happened; see event_type
  nlohmann::json fields = nlohmann::json::object();
  int lab = 0;  ///< 1-based lab number in a run with several labs; 0: the only lab

  bool is(const EventType& type) const { return kind == type.kind && source == type.source; }
  /// Compares the event's source and kind with strings. Use this overload for events that have no EventType
  /// constant, such as kernel reports and the events of a user's case.
  bool is(std::string_view source_name, std::string_view kind_name) const {
    return source == source_name && kind == kind_name;
  }
};

/// The timeline of a run. Events are kept in memory for the audits, and appended to events.jsonl immediately.
/// Thread-safe.
class EventLog {
 public:
  EventLog() = default;
  /// Creates a log that appends to `file`. Throws ErrorKind::infra if the file cannot be created.
  explicit EventLog(const fs::path& file);

  void add(const Event& event);
  void add(TimePoint at, int node, const EventType& type, nlohmann::json fields) {
    add(Event{at, node, type.source, type.kind, std::move(fields)});
  }
  void add(int node, const EventType& type, nlohmann::json fields = nlohmann::json::object()) {
    add(Clock::now(), node, type, std::move(fields));
  }
  /// Logs an event whose source and kind are given as strings, because it has no EventType constant.
  void add(int node, std::string source, std::string kind, nlohmann::json fields = nlohmann::json::object()) {
    add(Event{Clock::now(), node, std::move(source), std::move(kind), std::move(fields)});
  }
  /// Returns the number of events so far. Pass the result to since() to get only later events.
  size_t position() const;
  /// Returns the events from index `position` on for which `wanted` returns true, oldest first.
  std::vector<Event> since(size_t position, const std::function<bool(const Event&)>& wanted) const;
  /// The first write error (e.g. disk full), which means that lines are missing from the file; empty when
  /// there was none.
  std::string write_error() const;

 private:
  mutable std::mutex mutex_;
  std::vector<Event> events_;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, &std::fclose};
  std::string write_error_;
};

/// Replaces `file` with these events, one per line. Throws ErrorKind::infra if the file cannot be written.
void write_events(const fs::path& file, const std::vector<Event>& events);

}  // namespace o2lab

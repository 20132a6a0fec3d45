// SPDX-License-Identifier: GPL-2.0-or-later
// Gives access to the events of a run without loading all of them into memory.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

/// An index into the event files of a run. A run can have millions of events, and a parsed event takes ten
/// times its size on disk, so only the events of one case are parsed at a time. The index keeps the files
/// open, so they may be replaced or deleted while it is in use.
class EventIndex {
 public:
  EventIndex() = default;
  /// Builds an index of events that are in memory.
  EventIndex(const std::vector<Event>& events);  // NOLINT: the implicit conversion is intended

  /// Indexes the events of a file and adds `time_offset` to their timestamps. If `lab` is set, all these
  /// events get that lab number. An incomplete last line or a missing file is ignored.
  void add_file(const fs::path& file, std::optional<int> lab = {}, Duration time_offset = {});
  /// Adds the events of another run. Adds `time_offset` to their timestamps and `first_lab` to their lab
  /// numbers.
  void add(const EventIndex& other, Duration time_offset, int first_lab);

  bool has_lab(int lab) const { return events_by_lab_.contains(lab); }
  int highest_lab_number() const { return events_by_lab_.empty() ? 0 : events_by_lab_.rbegin()->first; }

  /// Returns the events of one lab between two times (inclusive). Guest timestamps are converted to the
  /// host's clock.
  std::vector<Event> read(int lab, TimePoint from, TimePoint to) const;
  /// Returns the events of one lab between two times (inclusive) whose source is "lab", "judge", "power" or
  /// "fault". These few events are enough to detect node deaths.
  std::vector<Event> read_lifecycle_events(int lab, TimePoint from, TimePoint to) const;

  /// Replaces `file` with all events, oldest first. `wall_offset` is the wall clock minus the monotonic clock
  /// of these events, in nanoseconds. Throws ErrorKind::infra if the file cannot be written.
  void write(const fs::path& file, int64_t wall_offset) const;

 private:
  enum class Type : uint8_t { other, trace, guest_clock, power_on, lifecycle };
  /// The timestamp of one event, and the position of its JSON line in an event file or in memory.
  struct Entry {
    int64_t ns;
    uint64_t offset;
    uint32_t length;
    uint16_t source;  ///< index in sources_
    uint8_t node;
    Type type;
  };
  struct Source {
    std::shared_ptr<const UniqueFd> fd;       ///< the open event file; null if the events are in `text`
    std::shared_ptr<const std::string> text;  ///< the lines of events that were given in memory
    Duration time_offset{};                   ///< added to the timestamps of these events
  };
  struct LabEvents {
    std::vector<Entry> entries;  ///< oldest first
    bool sorted = true;          ///< whether `entries` is sorted; false only while a file is being indexed
    /// The guest_clock and power_on events, keyed by node. A guest's clock restarts at each power-on, so
    /// these events show which clock calibration applies to a trace event.
    std::map<int, std::vector<Entry>> clock_changes;
  };

  void add_line(std::string_view line, bool complete, uint64_t offset, std::optional<int> lab);
  void sort();
  void read_line(const Entry& entry, std::string& out) const;
  void append_parsed_event(std::vector<Event>& out, int lab, const Entry& entry) const;

  std::vector<Source> sources_;
  std::map<int, LabEvents> events_by_lab_;
};

}  // namespace o2lab

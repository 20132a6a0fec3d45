// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/event_log.h"

namespace o2lab {

/// The timeline of a run, as an index into its event files. A run can have millions of events, which take ten
/// times their size on disk once they are parsed, so only those of one case are parsed at a time. The files
/// stay open, and may be replaced or deleted meanwhile.
class EventIndex {
 public:
  EventIndex() = default;
  /// Of events that are in no file.
  EventIndex(const std::vector<Event>& events);  // NOLINT: a list of events is a timeline

  /// Adds the events of a file, `by` later. `lab` replaces their lab numbers. Skips an incomplete line, and a
  /// file that does not exist.
  void add_file(const fs::path& file, std::optional<int> lab = {}, Duration by = {});
  /// Adds the events of another run, `by` later and with `first_lab` added to their lab numbers.
  void add(const EventIndex& other, Duration by, int first_lab);

  bool has_lab(int lab) const { return labs_.contains(lab); }
  int highest_lab() const { return labs_.empty() ? 0 : labs_.rbegin()->first; }

  /// Returns the events of a lab between two times (inclusive), on_host_clock().
  std::vector<Event> read(int lab, TimePoint from, TimePoint to) const;
  /// Returns only the events from the sources lab, judge and fault, which tell how nodes ended.
  std::vector<Event> read_node_fates(int lab, TimePoint from, TimePoint to) const;

  /// Replaces `file` with all events, oldest first. `wall_offset`: wall clock minus the clock of this
  /// timeline, in ns. Throws an infra error.
  void write(const fs::path& file, int64_t wall_offset) const;

 private:
  enum class Type : uint8_t { other, trace, guest_clock, power_on, fate };
  /// A line of a file.
  struct Entry {
    int64_t ns;
    uint64_t offset;
    uint32_t length;
    uint16_t source;  ///< index in sources_
    uint8_t node;
    Type type;
  };
  struct Source {
    std::shared_ptr<const UniqueFd> fd;       ///< null if the lines are in `text`
    std::shared_ptr<const std::string> text;  ///< for events that are in no file
    Duration by{};
  };
  struct LabEvents {
    std::vector<Entry> entries;  ///< oldest first
    bool sorted = true;          ///< false only while entries are added
    /// By node, the guest_clock and power_on events, which begin and end the use of a guest's clock.
    std::map<int, std::vector<Entry>> clock_changes;
  };

  void add_line(std::string_view line, bool complete, uint64_t offset, std::optional<int> lab);
  void sort();
  void read_line(const Entry& entry, std::string& out) const;
  void parse_into(std::vector<Event>& out, int lab, const Entry& entry) const;

  std::vector<Source> sources_;
  std::map<int, LabEvents> labs_;
};

}  // namespace o2lab

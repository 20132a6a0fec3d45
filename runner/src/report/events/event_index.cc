// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/events/event_index.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <queue>
#include <span>

#include "base/error.h"
#include "base/event_file.h"
#include "base/files/file_writer.h"
#include "base/input_limits.h"
#include "judge/events/timeline.h"
#include "report/merge/clock_offset.h"

namespace o2lab {
namespace {

constexpr size_t kEventIoChunkBytes = 1 << 20;  ///< bytes that are read or written at once
/// Guest trace events reach the host with a delay. An event that happened during a case is assigned to the
/// case only if it arrives within this time after the case ended.
constexpr Duration kMaxTraceEventArrivalDelay = 60s;

/// Returns the index entries with a timestamp from `first_ns` to `last_ns` inclusive. `entries` must be
/// sorted by timestamp.
template <class Entry>
std::span<const Entry> entries_between(const std::vector<Entry>& entries, int64_t first_ns, int64_t last_ns) {
  const auto first = std::ranges::lower_bound(entries, first_ns, {}, &Entry::ns);
  return {first, std::ranges::upper_bound(first, entries.end(), last_ns, {}, &Entry::ns)};
}

}  // namespace

EventIndex::EventIndex(const std::vector<Event>& events) {
  const auto text = std::make_shared<std::string>();
  sources_.push_back({nullptr, text});
  for (const Event& event : events) {
    const std::string line = format_event(event, wall_offset_ns());
    add_line(line, true, text->size(), {});
    *text += line;
  }
  sort();
}

void EventIndex::add_file(const fs::path& file, std::optional<int> lab, Duration time_offset) {
  const auto fd = std::make_shared<const UniqueFd>(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!*fd && errno == ENOENT) return;
  if (!*fd) fail_errno(fmt::format("read {}", file.native()));
  sources_.push_back({fd, nullptr, time_offset});
  std::string text;     // what has been read and not yet indexed
  uint64_t offset = 0;  // file offset of the start of `text`
  for (std::vector<char> chunk(kEventIoChunkBytes);;) {
    const ssize_t n = ::read(fd->get(), chunk.data(), chunk.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail_errno(fmt::format("read {}", file.native()));
    if (n == 0) break;
    text.append(chunk.data(), static_cast<size_t>(n));
    check_stored_line_size(file, std::min(text.find('\n'), text.size()));
    size_t begin = 0;
    for (size_t end = 0; (end = text.find('\n', begin)) != std::string::npos; begin = end + 1)
      add_line({text.data() + begin, end - begin}, true, offset + begin, lab);
    text.erase(0, begin);
    offset += begin;
  }
  add_line(text, false, offset, lab);
  sort();
}

void EventIndex::add_line(std::string_view line, bool complete, uint64_t offset, std::optional<int> lab) {
  std::optional<RawEventLine> head = complete ? split_event_line(line) : std::nullopt;
  const std::optional<Event> event = head ? std::nullopt : parse_event(line);
  if (event) head = {to_ns(event->at), event->lab, event->node, {}, event->source, event->kind, {}, {}};
  if (!head) return;
  Type type = Type::other;
  if (head->source == event_source::kTrace)
    type = head->kind == event_type::kGuestClock.kind ? Type::guest_clock : Type::trace;
  else if (head->source == event_source::kLab || head->source == event_source::kJudge ||
           head->source == event_source::kFault || head->source == event_source::kPower)
    type = head->source == event_source::kLab && head->kind == event_type::kPowerOn.kind ? Type::power_on
                                                                                         : Type::lifecycle;
  const Entry entry{head->ns + sources_.back().time_offset.count(),
                    offset,
                    static_cast<uint32_t>(line.size()),
                    static_cast<uint16_t>(sources_.size() - 1),
                    static_cast<uint8_t>(head->node),
                    type};
  LabEvents& events = events_by_lab_[lab.value_or(head->lab)];
  if (!events.entries.empty() && entry.ns < events.entries.back().ns) events.sorted = false;
  events.entries.push_back(entry);
  if (type == Type::guest_clock || type == Type::power_on) events.clock_changes[entry.node].push_back(entry);
}

void EventIndex::add(const EventIndex& other, Duration time_offset, int first_lab) {
  const size_t first_source = sources_.size();
  if (first_source + other.sources_.size() > UINT16_MAX)
    fail(ErrorKind::input,
         "the runs to merge have more than {} event files, which is the maximum: merge fewer runs",
         UINT16_MAX);
  for (const Source& source : other.sources_)
    sources_.push_back({source.fd, source.text, source.time_offset + time_offset});
  const auto append = [&](const std::vector<Entry>& from, std::vector<Entry>& to) {
    to.reserve(to.size() + from.size());
    for (Entry entry : from) {
      entry.ns += time_offset.count();
      entry.source = static_cast<uint16_t>(entry.source + first_source);
      to.push_back(entry);
    }
  };
  for (const auto& [lab, events] : other.events_by_lab_) {
    LabEvents& target = events_by_lab_[lab + first_lab];
    append(events.entries, target.entries);
    for (const auto& [node, changes] : events.clock_changes) append(changes, target.clock_changes[node]);
    target.sorted = target.entries.size() == events.entries.size();
  }
  sort();
}

void EventIndex::sort() {
  const auto earlier = [](const Entry& a, const Entry& b) { return a.ns < b.ns; };
  for (auto& [lab, events] : events_by_lab_) {
    if (std::exchange(events.sorted, true)) continue;
    std::stable_sort(events.entries.begin(), events.entries.end(), earlier);
    for (auto& [node, changes] : events.clock_changes)
      std::stable_sort(changes.begin(), changes.end(), earlier);
  }
}

void EventIndex::read_line(const Entry& entry, std::string& out) const {
  const Source& source = sources_[entry.source];
  if (source.text) {
    out.assign(*source.text, entry.offset, entry.length);
    return;
  }
  out.resize(entry.length);
  const ssize_t n = ::pread(source.fd->get(), out.data(), out.size(), static_cast<off_t>(entry.offset));
  if (n < 0) fail_errno("read an event file of the run");
  out.resize(static_cast<size_t>(n));
}

void EventIndex::append_parsed_event(std::vector<Event>& out, int lab, const Entry& entry) const {
  std::string line;
  read_line(entry, line);
  std::optional<Event> event = parse_event(line);
  if (!event) return;
  event->lab = lab;
  if (const Duration time_offset = sources_[entry.source].time_offset; time_offset != Duration::zero())
    shift_timestamps(*event, time_offset);
  out.push_back(std::move(*event));
}

std::vector<Event> EventIndex::read(int lab, TimePoint from, TimePoint to) const {
  const auto events = events_by_lab_.find(lab);
  if (events == events_by_lab_.end()) return {};
  const std::vector<Entry>& entries = events->second.entries;
  std::vector<Event> out;
  for (const Entry& entry : entries_between(entries, to_ns(from), to_ns(to)))
    append_parsed_event(out, lab, entry);
  // If a node keeps running after the case, its guest_clock event and its last trace events arrive after the
  // case has ended. Read these too, because they are needed to convert guest timestamps and may belong to the
  // case.
  for (const auto& [node, changes] : events->second.clock_changes) {
    const auto next = std::ranges::upper_bound(changes, to_ns(to), {}, &Entry::ns);
    if (next == changes.end() || next->type != Type::guest_clock) continue;
    const int64_t last = std::min(next->ns, to_ns(to + kMaxTraceEventArrivalDelay));
    for (const Entry& entry : entries_between(entries, to_ns(to) + 1, last))
      if (entry.type == Type::trace && entry.node == node) append_parsed_event(out, lab, entry);
    append_parsed_event(out, lab, *next);
  }
  out = convert_event_times_to_host_clock(std::move(out));
  std::erase_if(out, [&](const Event& event) { return event.at < from || event.at > to; });
  return out;
}

std::vector<Event> EventIndex::read_lifecycle_events(int lab, TimePoint from, TimePoint to) const {
  std::vector<Event> out;
  if (const auto events = events_by_lab_.find(lab); events != events_by_lab_.end())
    for (const Entry& entry : entries_between(events->second.entries, to_ns(from), to_ns(to)))
      if (entry.type == Type::lifecycle || entry.type == Type::power_on) append_parsed_event(out, lab, entry);
  return out;
}

void EventIndex::write(const fs::path& file, int64_t wall_offset) const {
  struct Cursor {
    int lab;
    const Entry* at;
    const Entry* end;
  };
  const auto later = [](const Cursor& a, const Cursor& b) {
    return a.at->ns != b.at->ns ? a.at->ns > b.at->ns : a.lab > b.lab;
  };
  std::priority_queue<Cursor, std::vector<Cursor>, decltype(later)> cursors(later);
  for (const auto& [lab, events] : events_by_lab_)
    cursors.push({lab, events.entries.data(), events.entries.data() + events.entries.size()});
  AtomicFileWriter writer(file);
  std::string text, line;
  while (!cursors.empty()) {
    Cursor next = cursors.top();
    cursors.pop();
    read_line(*next.at, line);
    const std::optional<RawEventLine> head = split_event_line(line);
    // A guest_clock event also has timestamps in its fields, so it must be parsed completely.
    if (head && next.at->type != Type::guest_clock) {
      append_retimed_event(text, *head, next.at->ns, next.lab);
    } else {
      std::vector<Event> parsed;
      append_parsed_event(parsed, next.lab, *next.at);
      for (const Event& event : parsed) {
        std::string rewritten = format_event(event, wall_offset);
        // The real date of an event cannot be computed from its lab time.
        if (const auto parts = head ? split_event_line(rewritten) : std::nullopt)
          rewritten.replace(rewritten.find(parts->wall), parts->wall.size(), head->wall);
        text += rewritten;
      }
    }
    if (text.size() >= kEventIoChunkBytes) writer.write(std::exchange(text, {}));
    if (++next.at != next.end) cursors.push(next);
  }
  writer.write(text);
  writer.commit();
}

}  // namespace o2lab

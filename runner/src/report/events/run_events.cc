// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/events/run_events.h"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "base/error.h"

namespace o2lab {

std::vector<std::pair<int, fs::path>> lab_event_files(const fs::path& run_dir) {
  constexpr std::string_view prefix = "events-";
  std::vector<std::pair<int, fs::path>> out;
  std::error_code ignored;
  for (const fs::directory_entry& one : fs::directory_iterator(run_dir, ignored)) {
    const std::string file = one.path().filename().native();
    int lab = 0;
    if (!file.starts_with(prefix) || !file.ends_with(".jsonl")) continue;
    std::from_chars(file.data() + prefix.size(), file.data() + file.size(), lab);
    if (lab > 0) out.emplace_back(lab, one.path());
  }
  std::sort(out.begin(), out.end());
  return out;
}

EventIndex index_event_files(const fs::path& run_dir, const Journal* journal) {
  EventIndex out;
  out.add_file(run_dir / "events.jsonl");
  for (const auto& [lab, file] : lab_event_files(run_dir))
    // A run may have been killed after it copied a lab's events to events.jsonl but before it deleted the
    // lab's file.
    if (!out.has_lab(lab))
      out.add_file(file, lab, journal != nullptr ? journal->clock_offset_of_lab(lab) : Duration());
  return out;
}

EventIndex read_events(const fs::path& run_dir) {
  std::error_code error;
  // The journal is needed only for the clock offsets of the per-lab event files. The timestamps in
  // events.jsonl have already been converted.
  if (lab_event_files(run_dir).empty() || !fs::exists(run_dir / Journal::kFileName, error))
    return index_event_files(run_dir, nullptr);
  const Journal journal = Journal::read(run_dir);
  return index_event_files(run_dir, &journal);
}

std::string join_events_error(const fs::path& run_dir, EventIndex& events, const Journal* journal) {
  try {
    events = index_event_files(run_dir, journal);
    events.write(run_dir / "events.jsonl",
                 journal != nullptr ? journal->run().wall_offset : wall_offset_ns());
  } catch (const Error& error) {
    return error.what();
  }
  std::error_code ignored;
  for (const auto& [lab, part] : lab_event_files(run_dir)) fs::remove(part, ignored);
  return {};
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <utility>
#include <vector>

#include "report/event_index.h"
#include "report/journal.h"

namespace o2lab {

/// Timeline files of single labs that were not joined yet, sorted by lab number.
std::vector<std::pair<int, fs::path>> lab_event_files(const fs::path& run_dir);

/// Indexes the timeline of a run: events.jsonl and the files of single labs. `progress`: converts the clocks
/// if the run was resumed; null if it had one start.
EventIndex gather_events(const fs::path& run_dir, const Journal* progress);

/// The same, using progress.jsonl if it exists. Empty if there are no events.
EventIndex read_events(const fs::path& run_dir);

/// Joins all timelines of the run into events.jsonl and deletes the others. Returns an error message if it
/// cannot read or write a file, otherwise an empty string.
std::string join_events(const fs::path& run_dir, EventIndex& events, const Journal* progress = nullptr);

}  // namespace o2lab

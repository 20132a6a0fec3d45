// SPDX-License-Identifier: GPL-2.0-or-later
// Finds and combines the event files of a run. Each lab writes events-N.jsonl; at the end of the run these
// files are joined into events.jsonl.
#pragma once

#include <utility>
#include <vector>

#include "report/event_index.h"
#include "report/journal.h"

namespace o2lab {

/// Returns the per-lab event files that have not been joined yet, sorted by lab number.
std::vector<std::pair<int, fs::path>> lab_event_files(const fs::path& run_dir);

/// Indexes events.jsonl and the per-lab files. `progress` provides the clock offsets of a resumed run; it may
/// be null if the run was never resumed.
EventIndex gather_events(const fs::path& run_dir, const Journal* progress);

/// Calls gather_events() with the run's progress.jsonl, if that exists. The index is empty if there are no
/// events.
EventIndex read_events(const fs::path& run_dir);

/// Joins all event files of the run into events.jsonl and deletes the per-lab files. Returns an error message
/// if a file cannot be read or written, otherwise an empty string.
std::string join_events(const fs::path& run_dir, EventIndex& events, const Journal* progress = nullptr);

}  // namespace o2lab

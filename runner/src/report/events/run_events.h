// SPDX-License-Identifier: GPL-2.0-or-later
// Finds and combines the event files of a run. Each lab writes events-N.jsonl; at the end of the run these
// files are joined into events.jsonl.
#pragma once

#include <utility>
#include <vector>

#include "report/events/event_index.h"
#include "report/journal.h"

namespace o2lab {

/// Returns the lab number and path of each events-N.jsonl file in the run directory, sorted by lab number.
/// These files exist until they are joined into events.jsonl.
std::vector<std::pair<int, fs::path>> lab_event_files(const fs::path& run_dir);

/// Indexes a run's events.jsonl and its per-lab events-N.jsonl files. `journal` provides the clock offsets of
/// a resumed run; it may be null if the run was never resumed.
EventIndex index_event_files(const fs::path& run_dir, const Journal* journal);

/// Indexes all event files of a run directory. Takes the clock offsets from the run's journal
/// (progress.jsonl), if there is one. The index is empty if the run has no events.
EventIndex read_events(const fs::path& run_dir);

/// Joins all event files of the run into events.jsonl and deletes the per-lab files. Returns an error message
/// if a file cannot be read or written, otherwise an empty string.
std::string join_events_error(const fs::path& run_dir, EventIndex& events, const Journal* journal = nullptr);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "commands/nightly/morning.h"
#include "stats/stored_case.h"

namespace o2lab {

/// Makes links from a page to files of runs. Paths are relative, so that page and runs can be moved together.
/// Missing files are not linked.
class MorningLinks {
 public:
  /// `page`: the file that will contain the links.
  MorningLinks(const std::vector<StoredRun>& runs, const fs::path& page);
  /// Returns "<a href=…>words</a>" for a file or folder of a run, optionally at an anchor; only the words if
  /// it does not exist.
  std::string link(const std::string& run, const std::string& path, const std::string& words,
                   const std::string& anchor = "") const;
  bool exists(const std::string& run, const std::string& path) const;

 private:
  fs::path page_dir_;
  std::map<std::string, fs::path> dirs_;
};

/// Returns the page of the morning report: a single file that works offline, light or dark by the system
/// setting. Sections that need action come first.
std::string morning_html(const Morning& morning, const MorningLinks& links);

}  // namespace o2lab

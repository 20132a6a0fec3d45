// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the nightly report as HTML.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "commands/nightly/morning/nightly_report.h"
#include "stats/stored_case.h"

namespace o2lab {

/// Creates links from the nightly report to files in run directories. The paths are relative, so that the
/// report and the runs can be moved together.
class RunFileLinks {
 public:
  /// `page` is the HTML file that will contain the links.
  RunFileLinks(const std::vector<StoredRun>& runs, const fs::path& page);
  /// Returns "<a href=…>text</a>" for a file or directory of a run, with an optional anchor. Returns only the
  /// text if the file does not exist.
  std::string link(const std::string& run, const std::string& path, const std::string& text,
                   const std::string& anchor = "") const;
  bool exists(const std::string& run, const std::string& path) const;

 private:
  fs::path html_file_dir_;
  std::map<std::string, fs::path> run_dirs_by_id_;
};

/// Returns the nightly report as a single HTML file that works offline and follows the system's light or dark
/// theme. Sections that need action come first.
std::string nightly_report_html(const NightlyReport& nightly, const RunFileLinks& links);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/moved_finding.h"

#include <algorithm>

#include "base/error.h"
#include "base/paths.h"
#include "base/strings.h"

namespace o2lab {

namespace {

/// The FindingId of a script's line has only its output, such as "exit 1". The summary adds the command.
std::pair<FindingId, std::string> without_line_number(const StoredFinding& finding) {
  FindingId id = finding.id;
  const std::string text =
      finding.summary.substr(finding.summary.starts_with(id.place) ? id.place.size() : 0);
  id.place = id.place.substr(0, id.place.rfind(':'));
  return {id, mask_numbers(text)};
}

}  // namespace

bool has_unique_source_line(const Finding& finding) try {
  if (finding.line <= 0) return false;
  std::error_code ignored;
  const fs::path file =
      fs::exists(finding.file, ignored) ? fs::path(finding.file) : repository_root() / finding.file;
  if (!fs::is_regular_file(file, ignored)) return false;
  std::vector<std::string> lines = split_lines(read_file(file));
  // Lines that differ only in masked numbers give the same finding. A very long line would overflow
  // std::regex.
  for (std::string& line : lines) line = mask_numbers(trimmed(line).substr(0, 2000));
  return finding.line <= std::ssize(lines) &&
         std::ranges::count(lines, lines[static_cast<size_t>(finding.line) - 1]) == 1;
} catch (const Error&) {
  return false;
}

bool is_same_finding(const StoredFinding& earlier, const StoredFinding& later) {
  return earlier.id == later.id ||
         (later.is_line_unique && without_line_number(earlier) == without_line_number(later));
}

}  // namespace o2lab

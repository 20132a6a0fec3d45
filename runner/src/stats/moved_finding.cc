// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/moved_finding.h"

#include <algorithm>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

constexpr const char* kAmbiguousSourceLine = "\n";

FindingId without_line_number(FindingId id) {
  id.place = id.place.substr(0, id.place.rfind(':'));
  return id;
}

std::string summary_without_place(const StoredFinding& finding) {
  const std::string& place = finding.id.place;
  return mask_numbers(finding.summary.substr(finding.summary.starts_with(place) ? place.size() : 0));
}

}  // namespace

std::string masked_source_line_of(const Finding& finding) try {
  if (finding.line <= 0) return kAmbiguousSourceLine;
  std::error_code ignored;
  const fs::path file =
      fs::exists(finding.file, ignored) ? fs::path(finding.file) : repository_root() / finding.file;
  if (!fs::is_regular_file(file, ignored)) return kAmbiguousSourceLine;
  std::vector<std::string> lines = split_lines(read_file(file));
  // Lines that differ only in masked numbers give the same finding. A very long line would overflow
  // std::regex.
  for (std::string& line : lines) line = mask_numbers(trimmed(line).substr(0, 2000));
  if (finding.line > std::ssize(lines)) return kAmbiguousSourceLine;
  const std::string& own = lines[static_cast<size_t>(finding.line) - 1];
  if (own.empty() || std::ranges::count(lines, own) > 1) return kAmbiguousSourceLine;
  return to_valid_utf8(own);
} catch (const Error&) {
  return kAmbiguousSourceLine;
}

bool is_same_finding(const StoredFinding& earlier, const StoredFinding& later) {
  if (earlier.id == later.id) return true;
  if (later.source_line.empty() || later.source_line == kAmbiguousSourceLine ||
      without_line_number(earlier.id) != without_line_number(later.id))
    return false;
  // The FindingId has only the output of a command. In an old record, only the summary has the command.
  return earlier.source_line.empty() ? summary_without_place(earlier) == summary_without_place(later)
                                     : earlier.source_line == later.source_line;
}

}  // namespace o2lab

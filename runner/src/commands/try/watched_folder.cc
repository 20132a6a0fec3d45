// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/watched_folder.h"

#include <algorithm>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

/// Returns false for .answer files, hidden files, and the temporary files of editors and downloads.
bool may_be_mail(const fs::directory_entry& entry) {
  const std::string name = entry.path().filename();
  std::error_code gone;
  return entry.is_regular_file(gone) && !name.starts_with('.') && !contains(name, ".answer") &&
         !name.ends_with('~') && !name.ends_with(".part") && !name.ends_with(".tmp");
}

}  // namespace

std::string WatchedMailDirectory::incomplete_series_id(const std::string& file, fs::file_time_type changed) {
  if (const auto at = scanned_files_.find(file); at != scanned_files_.end() && at->second.changed == changed)
    return at->second.posting;
  series_completeness_cache_.clear();
  std::string posting;
  try {
    const Posting read = read_patches_({file});
    if (!read.missing.empty()) posting = read.posting;
  } catch (const Error& error) {
    // A file without a valid patch is treated as not belonging to any series. The error is reported later, in
    // the file's .answer file.
    if (error.kind() != ErrorKind::input) throw;
  }
  scanned_files_[file] = {changed, posting};
  return posting;
}

bool WatchedMailDirectory::is_complete_series(const std::vector<std::string>& files) {
  if (series_completeness_cache_.contains(files)) return series_completeness_cache_[files];
  try {
    return series_completeness_cache_[files] = read_patches_(files).missing.empty();
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::input) throw;
    return true;
  }
}

std::vector<std::string> WatchedMailDirectory::next_untested_mails(fs::file_time_type now) {
  std::vector<std::pair<fs::file_time_type, std::string>> waiting;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir_, error)) {
    std::error_code gone;
    const fs::file_time_type changed = entry.last_write_time(gone);
    if (gone || !may_be_mail(entry) || fs::exists(result_file_for(entry.path()), gone)) continue;
    if (changed > now + kMinFileAgeBeforeReading || now - changed >= kMinFileAgeBeforeReading)
      waiting.emplace_back(changed, entry.path());
  }
  if (error) fail(ErrorKind::input, "--watch {}: {}", dir_.native(), error.message());
  std::ranges::sort(waiting);
  for (const auto& [changed, file] : waiting) {
    const std::string posting = incomplete_series_id(file, changed);
    if (posting.empty()) return {file};
    std::vector<std::string> parts;
    fs::file_time_type last = changed;
    for (const auto& [other_changed, other] : waiting)
      if (incomplete_series_id(other, other_changed) == posting) {
        parts.push_back(other);
        last = other_changed;
      }
    if (now - last >= kIncompleteSeriesTimeout || is_complete_series(parts)) return parts;
  }
  return {};
}

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/watched_folder.h"

#include <algorithm>

#include "base/error.h"

namespace o2lab {

namespace {

/// Not an answer, and not what an editor or a download has yet to finish.
bool may_be_mail(const fs::directory_entry& entry) {
  const std::string name = entry.path().filename();
  std::error_code gone;
  return entry.is_regular_file(gone) && !name.starts_with('.') && name.find(".answer") == std::string::npos &&
         !name.ends_with('~') && !name.ends_with(".part") && !name.ends_with(".tmp");
}

}  // namespace

std::string WatchedFolder::posting_of(const std::string& file, fs::file_time_type changed) {
  if (const auto at = seen_.find(file); at != seen_.end() && at->second.changed == changed)
    return at->second.posting;
  whole_.clear();
  std::string posting;
  try {
    const Posting read = read_({file});
    if (!read.missing.empty()) posting = read.posting;
  } catch (const Error& error) {
    // It stands alone, and its answer says what is wrong.
    if (error.kind() != ErrorKind::input) throw;
  }
  seen_[file] = {changed, posting};
  return posting;
}

bool WatchedFolder::is_whole(const std::vector<std::string>& files) {
  if (whole_.contains(files)) return whole_[files];
  try {
    return whole_[files] = read_(files).missing.empty();
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::input) throw;
    return true;
  }
}

std::vector<std::string> WatchedFolder::next(fs::file_time_type now) {
  std::vector<std::pair<fs::file_time_type, std::string>> waiting;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(dir_, error)) {
    std::error_code gone;
    const fs::file_time_type changed = entry.last_write_time(gone);
    if (gone || !may_be_mail(entry) || fs::exists(answer_of(entry.path()), gone)) continue;
    if (changed > now + kSettles || now - changed >= kSettles) waiting.emplace_back(changed, entry.path());
  }
  if (error) fail(ErrorKind::input, "--watch {}: {}", dir_.native(), error.message());
  std::ranges::sort(waiting);
  for (const auto& [changed, file] : waiting) {
    const std::string posting = posting_of(file, changed);
    if (posting.empty()) return {file};
    std::vector<std::string> parts;
    fs::file_time_type last = changed;
    for (const auto& [other_changed, other] : waiting)
      if (posting_of(other, other_changed) == posting) {
        parts.push_back(other);
        last = other_changed;
      }
    if (now - last >= kPartsWait || is_whole(parts)) return parts;
  }
  return {};
}

}  // namespace o2lab

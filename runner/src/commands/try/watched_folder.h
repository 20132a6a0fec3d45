// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the patch mails that `o2lab try --watch` has not yet tested in the watched directory.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "kernel/posting.h"

namespace o2lab {

/// A directory of patch mails. The mail NAME counts as tested once its result file NAME.answer exists.
class WatchedMailDirectory {
 public:
  /// A file that was modified more recently than this is not read yet, because it may still be being written.
  static constexpr Duration kMinFileAgeBeforeReading = 2s;
  /// How long to wait for the missing mails of a patch series before testing the mails that have arrived.
  static constexpr Duration kIncompleteSeriesTimeout = 15min;

  /// `read` parses mail files as read_posting() does. It must throw ErrorKind::input if they contain no
  /// patch.
  WatchedMailDirectory(fs::path dir, std::function<Posting(const std::vector<std::string>&)> read)
      : dir_(std::move(dir)), read_patches_(std::move(read)) {}

  /// Returns the mail files of the oldest untested patch or series. A series is returned once it is complete
  /// or kIncompleteSeriesTimeout has passed. The result is empty if there is nothing to test.
  std::vector<std::string> next_untested_mails(fs::file_time_type now);
  static fs::path result_file_for(const fs::path& mail) { return mail.native() + ".answer"; }

 private:
  struct Seen {
    fs::file_time_type changed;
    std::string posting;
  };
  /// Returns the ID of the series of which this file is a part, or an empty string if the file stands alone.
  std::string incomplete_series_id(const std::string& file, fs::file_time_type changed);
  bool is_complete_series(const std::vector<std::string>& files);

  const fs::path dir_;
  const std::function<Posting(const std::vector<std::string>&)> read_patches_;
  std::map<std::string, Seen> scanned_files_;
  std::map<std::vector<std::string>, bool> series_completeness_cache_;
};

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the unanswered mails in the directory of `o2lab try --watch`.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "kernel/patch_builds.h"

namespace o2lab {

/// A directory of mails. A mail counts as answered once there is a file NAME.answer next to it.
class WatchedFolder {
 public:
  /// A file that changed within this time may still be being written.
  static constexpr Duration kSettleTime = 2s;
  /// How long an incomplete series waits for its missing parts.
  static constexpr Duration kMissingPartsTimeout = 15min;

  /// `read` behaves like read_posting(): it throws an input error if the files contain no patch.
  WatchedFolder(fs::path dir, std::function<Posting(const std::vector<std::string>&)> read)
      : dir_(std::move(dir)), read_(std::move(read)) {}

  /// Returns the files of the oldest unanswered posting that is complete or has waited long enough. The
  /// result is empty if there is none.
  std::vector<std::string> next(fs::file_time_type now);
  static fs::path answer_of(const fs::path& mail) { return mail.native() + ".answer"; }

 private:
  struct Seen {
    fs::file_time_type changed;
    std::string posting;
  };
  /// Returns the ID of the series of which this file is a part, or an empty string if the file stands alone.
  std::string incomplete_series_id(const std::string& file, fs::file_time_type changed);
  bool is_complete_series(const std::vector<std::string>& files);

  const fs::path dir_;
  const std::function<Posting(const std::vector<std::string>&)> read_;
  std::map<std::string, Seen> seen_;
  std::map<std::vector<std::string>, bool> complete_;
};

}  // namespace o2lab

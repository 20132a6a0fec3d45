// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "kernel/patch_builds.h"

namespace o2lab {

/// The folder of `o2lab try --watch`. A mail is answered once a file NAME.answer lies beside it.
class WatchedFolder {
 public:
  /// A file that has changed more lately may still be written.
  static constexpr Duration kSettles = 2s;
  /// How long the parts of a series wait for those that are missing.
  static constexpr Duration kPartsWait = 15min;

  /// `read`: as read_posting(), which throws an input error for what is no patch.
  WatchedFolder(fs::path dir, std::function<Posting(const std::vector<std::string>&)> read)
      : dir_(std::move(dir)), read_(std::move(read)) {}

  /// The files of the oldest posting that is whole and has no answer; empty if there is none.
  std::vector<std::string> next(fs::file_time_type now);
  static fs::path answer_of(const fs::path& mail) { return mail.native() + ".answer"; }

 private:
  struct Seen {
    fs::file_time_type changed;
    std::string posting;
  };
  std::string posting_of(const std::string& file, fs::file_time_type changed);
  bool is_whole(const std::vector<std::string>& files);

  const fs::path dir_;
  const std::function<Posting(const std::vector<std::string>&)> read_;
  std::map<std::string, Seen> seen_;
  std::map<std::vector<std::string>, bool> whole_;
};

}  // namespace o2lab

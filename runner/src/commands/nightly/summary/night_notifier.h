// SPDX-License-Identifier: GPL-2.0-or-later
// Passes the report of a night to the command of --notify.
#pragma once

#include <string>

#include "base/fd.h"

namespace o2lab {

/// The supervised process sets the message, and its parent sends it. The supervisor would kill a mail program
/// that delivers in the background, and the parent can also report a crash.
class NightNotifier {
 public:
  NightNotifier();
  void set_message(const std::string& text, const fs::path& page = {}) const;
  /// Returns the exit code of the night, which is not 0 if the command has failed.
  int send(const std::string& command, int exit_code) const;

 private:
  UniqueFd text_, page_;
};

}  // namespace o2lab

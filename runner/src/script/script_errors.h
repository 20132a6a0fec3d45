// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the errors of bash's arithmetic in the output of a script. Bash runs no ERR trap for them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

class ArithmeticErrors {
 public:
  /// `script`: the user's file, with this text. `run_as`: the path that bash was given.
  ArithmeticErrors(fs::path script, std::string_view text, const fs::path& run_as);

  /// Parses the next line of the script's output.
  void add(std::string_view line);

  /// Returns the first error in an expansion. Bash then skips the whole command, such as a loop, and
  /// continues.
  const std::optional<Finding>& failure() const { return failure_; }
  /// Returns the errors in tests such as `((…))`, by line. Bash treats such a test as false.
  const std::map<int, Finding>& warnings() const { return warnings_; }

 private:
  void start_message(std::string_view line, size_t mark);

  const fs::path script_;
  const std::string run_as_;
  std::vector<fs::path> sourced_;
  std::optional<Finding> message_;  ///< bash's latest message, which may continue on the next lines
  std::optional<Finding> failure_;
  std::map<int, Finding> warnings_;
};

}  // namespace o2lab

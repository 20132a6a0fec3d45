// SPDX-License-Identifier: GPL-2.0-or-later
// Finds bash's arithmetic error messages in the output of a script. The output is the only sign of these
// errors, because bash runs no ERR trap for them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

class BashArithmeticErrorScanner {
 public:
  /// `script` is the path of the user's script, and `text` is its content. `run_as` is the path that was
  /// passed to bash, which bash prints in its error messages.
  BashArithmeticErrorScanner(fs::path script, std::string_view text, const fs::path& run_as);

  /// Parses the next line of the script's output.
  void add(std::string_view line);

  /// Returns the first error in an arithmetic expansion such as `$((…))`. After such an error, bash skips the
  /// whole enclosing command (even a loop) and continues with the script.
  const std::optional<Finding>& failure() const { return failure_; }
  /// Returns the errors in tests such as `((…))`, by line. Bash treats such a test as false.
  const std::map<int, Finding>& warnings() const { return warnings_; }

 private:
  void begin_bash_error_message(std::string_view line, size_t mark);

  const fs::path script_;
  const std::string path_given_to_bash_;
  std::vector<fs::path> sourced_files_;
  std::optional<Finding>
      current_bash_message_;  ///< bash's latest message, which may continue on the next lines
  std::optional<Finding> failure_;
  std::map<int, Finding> warnings_;
};

}  // namespace o2lab

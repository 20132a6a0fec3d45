// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace o2lab {

/// A line of C in the patched source that a patch adds, or that stands next to what it removes.
struct ChangedLine {
  std::string file;  ///< path in the kernel's tree
  int line = 0;
  int statement = 0;     ///< line on which its statement begins
  std::string function;  ///< empty outside of functions
  int entry = 0;         ///< line of the brace that opens the function
  int head = 0;          ///< line of the function's name, where its inlined copies begin
  bool operator==(const ChangedLine&) const = default;
};

/// Reads a diff without context (diff -U0). Leaves out what is no code: empty lines, comments, braces,
/// labels. `patched`: returns the text of a file after the patch. Functions are found by the kernel's coding
/// style.
std::vector<ChangedLine> changed_lines(const std::string& diff,
                                       const std::function<std::string(const std::string&)>& patched);

}  // namespace o2lab

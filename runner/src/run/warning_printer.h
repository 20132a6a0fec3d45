// SPDX-License-Identifier: GPL-2.0-or-later
// Prints the warnings of trials, for commands whose conclusion replaces the summary of the run.
#pragma once

#include <fmt/format.h>

#include <set>
#include <string>
#include <utility>

#include "base/text/valid_text.h"
#include "judge/result.h"
#include "report/formats/terminal_text.h"

namespace o2lab {

class WarningPrinter {
 public:
  /// Prints a warning once per case and kernel, so that its position still shows on which kernels it occurs.
  void print_new(const CaseResult& result) {
    for (const Finding& warning : result.warnings) {
      const std::string line = fmt::format("{}: {}", result.full_name(), to_truncated_line(warning.text));
      if (printed_.emplace(result.flavour, line).second) print_remark("warning: {}", line);
    }
  }

 private:
  std::set<std::pair<std::string, std::string>> printed_;  ///< kernel flavour and line
};

}  // namespace o2lab

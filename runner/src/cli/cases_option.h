// SPDX-License-Identifier: GPL-2.0-or-later
// The option --cases, for commands that also take case names as arguments.
#pragma once

#include "cli/args.h"

namespace o2lab {

/// `try` and `compare` have other arguments and select cases only with --cases. This declares the same option
/// for the other commands. Call it after declaring the argument, whose values would replace those of the
/// option.
inline void add_cases_option(Args& args, std::vector<std::string>& patterns) {
  args.add_repeated_callback(
          "--cases", [&patterns](const std::string& pattern) { patterns.push_back(pattern); },
          "The same as giving the case as an argument")
      .shows_type("PATTERN");
}

}  // namespace o2lab

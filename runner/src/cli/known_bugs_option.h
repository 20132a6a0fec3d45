// SPDX-License-Identifier: GPL-2.0-or-later
// The option --known-bugs of the commands that omit steps for known bugs, but excuse no failed case.
#pragma once

#include "bugs/known_bug_policy.h"
#include "cli/args.h"

namespace o2lab {

inline Args::Option add_known_bugs_option(Args& args, KnownBugPolicy& policy) {
  return args
      .add_callback<std::string>(
          "--known-bugs", [&policy](const std::string& mode) { policy.is_strict = mode == "strict"; },
          "auto: omit the steps that trigger a known bug of the kernel. strict: require the kernel to have all of the lab's fixes")
      .one_of({"auto", "strict"})
      .shows_default("auto");
}

}  // namespace o2lab

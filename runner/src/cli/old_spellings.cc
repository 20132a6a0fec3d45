// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/old_spellings.h"

#include <algorithm>
#include <array>

namespace o2lab {
namespace {

struct OldSpelling {
  std::string_view command, old_name, name;
};

constexpr std::array kOldSpellings{
    OldSpelling{"compare", "--case", "--cases"},
    OldSpelling{"fuzz", "--against", "--baseline"},
    OldSpelling{"fuzz", "--known", "--known-failures"},
    OldSpelling{"fuzz", "--time", "--budget"},
    OldSpelling{"morning", "--against", "--earlier-runs"},
    OldSpelling{"nightly", "--base", "--baseline"},
    OldSpelling{"nightly", "--keep", "--keep-nights"},
    OldSpelling{"repro", "--both", "--baseline"},
    OldSpelling{"run", "--against", "--baseline"},
    OldSpelling{"run", "--compare-unpatched", "--baseline=unpatched"},
    OldSpelling{"run", "--expected", "--known-failures"},
    OldSpelling{"try", "--base", "--kernel"},
};

}  // namespace

std::vector<std::string> with_current_spellings(std::string_view command,
                                                std::vector<std::string> arguments) {
  for (size_t i = 0; i < arguments.size() && arguments[i] != "--"; ++i) {
    // The value of this option of `o2lab nightly` is an option of `o2lab run`.
    if (i > 0 && arguments[i - 1] == "--run-argument") continue;
    const std::string name = arguments[i].substr(0, arguments[i].find('='));
    const auto* const row = std::ranges::find_if(kOldSpellings, [&](const OldSpelling& one) {
      return one.command == command && one.old_name == name;
    });
    if (row == kOldSpellings.end()) continue;
    // For --against, this word is the name of a directory, whereas --baseline gives it a meaning.
    if (command == "run" && arguments[i] == "--against=unpatched") arguments[i] = "--against=./unpatched";
    if (command == "run" && arguments[i] == "--against" && i + 1 < arguments.size() &&
        arguments[i + 1] == "unpatched")
      arguments[i + 1] = "./unpatched";
    arguments[i].replace(0, name.size(), row->name);
  }
  return arguments;
}

}  // namespace o2lab

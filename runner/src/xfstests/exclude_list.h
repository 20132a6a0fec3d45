// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the files of -E, in the forms that xfstests, kvm-xfstests and the command line use.
#pragma once

#include <set>

#include "xfstests/test_list.h"

namespace o2lab {

struct ExcludeList {
  std::set<std::string> names;        ///< the excluded tests
  std::vector<std::string> warnings;  ///< about entries that exclude nothing
};

/// A line has names, patterns and `-g GROUP`, and may end with a remark. An entry without a match is no
/// error, because one list serves many versions of xfstests. `tests` are those of the directory `suite` that
/// can run.
ExcludeList read_exclude_list(const fs::path& file, const fs::path& suite, const std::vector<Xfstest>& tests);

}  // namespace o2lab

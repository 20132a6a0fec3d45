// SPDX-License-Identifier: GPL-2.0-or-later
// C++ cases that are not part of the program. They are compiled on demand against the headers that are
// installed with it, and loaded as shared libraries.
#pragma once

#include <vector>

#include "base/fd.h"

namespace o2lab {

/// Compiles NAME.cc and bugs/ID/case.cc of the folder `cases` where they have changed, and registers their
/// cases. Throws an input error with file and line if one does not compile.
void load_cases_of(const fs::path& cases, const fs::path& repository);

/// Registers the cases of all libraries in cases/ beside the program. A bundle and a run on another host have
/// them there.
void load_cases_beside_program();

/// The libraries that were loaded.
const std::vector<fs::path>& loaded_case_libraries();

}  // namespace o2lab

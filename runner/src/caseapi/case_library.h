// SPDX-License-Identifier: GPL-2.0-or-later
// Loads C++ cases that are not built into the program. They are compiled on demand against the installed
// headers and loaded as shared libraries.
#pragma once

#include <vector>

#include "base/fd.h"

namespace o2lab {

/// Compiles the files NAME.cc and bugs/ID/case.cc in the directory `cases` if they have changed, and
/// registers their cases. Throws ErrorKind::input with file and line if a file does not compile.
void compile_and_load_cases(const fs::path& cases, const fs::path& repository);

/// Registers the cases of all libraries in the directory cases/ next to the executable. Bundles and runs on
/// remote hosts put their libraries there.
void load_cases_beside_program();

/// Returns the paths of all case libraries loaded so far.
const std::vector<fs::path>& loaded_case_libraries();

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Applies --with, and the variable WITH of a row, to a configuration of a nightly run.
#pragma once

#include "commands/nightly/table/night_table.h"

namespace o2lab {

/// Gives the row the flavour and the variables that build its kernel with the additions. The base and each
/// commit of a bisection then get them too. Returns false if only the row's own WITH asks for a source that
/// its kernel does not have. Throws ErrorKind::input for any other obstacle.
bool apply_additions(Configuration& row, const std::string& of_night);

/// True if the row's kernel gets those of the lab's fixes that fit its source.
bool has_usable_fixes(const Configuration& row);
/// True if such a row is not the main one. It is there to judge changes of the tree, and not the fixes.
inline bool is_further_row_with_fixes(const Configuration& row) {
  return has_usable_fixes(row) && !row.is_main;
}

/// Returns the row with these fixes left out too, so that its kernels match another one.
Configuration row_without_fixes(Configuration row, const std::string& numbers);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Names the kernel tree that a night has tested, and notices if that is not the one that the user has named.
#pragma once

#include "commands/nightly/night.h"

namespace o2lab {

/// Stores the name of the branch of --git, because the job that reports may not have that option.
void record_requested_branch(const Night& night);

/// Returns the name of the branch of --git if another kernel is tested in its place; otherwise an empty
/// string.
std::string untested_branch_of(const Night& night);

/// Returns a warning for each option or variable of the row that has no effect on its kernel.
std::vector<std::string> unused_request_warnings_of(const Night& night, const Configuration& row);

/// Returns a field of the source.json that the build of the row has written; empty if there is none.
std::string text_in_source_record(const Night& night, const Configuration& row, const char* key);

/// Returns the tree and the commit of the main configuration, such as "linux#next 0123456789ab". A kernel
/// without a tree has its name and version.
std::string tested_tree_text(const Night& night);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Builds the kernels and images of a configuration, once per night.
#pragma once

#include "commands/nightly/night.h"

namespace o2lab {

/// Makes `root` look like the checkout, but with its own build/. The same name can then mean another kernel
/// in each root.
void link_root_to_checkout(const fs::path& root);

bool is_configuration_built(const Night& night, const Configuration& row);

/// Fetches the tree of --git if this row needs it. Throws ErrorKind::environment if that fails.
void fetch_source_of(Night& night, const Configuration& row);

/// Returns the tree of --git to the commit of the night, and keeps it there while the lock exists. Returns
/// null if the row has another source, which nothing changes.
std::unique_ptr<TaskLock> hold_tree_at_commit_of_night(Night& night, const Configuration& row);

/// Builds the row, and the commit of --baseline for it. Leaves the reason for a failure in the file `problem`
/// or `compile-error` of the configuration.
ChildResult build_configuration(Night& night, const Configuration& row);

/// Builds the row's column `builds` and what `cases` need, in an empty `root`.
ChildResult build_in_root(Night& night, const Configuration& row, const fs::path& root,
                          const std::vector<std::string>& cases, const fs::path& log);

/// Returns the row with its kernel taken from another tree.
Configuration row_for_tree(Configuration row, const fs::path& tree);

/// Fills an empty `root` with the kernels that a night has saved in `kernels`, and with the current images.
/// Returns false if these kernels are gone.
bool restore_saved_kernels(const Night& night, const Configuration& row, const fs::path& kernels,
                           const fs::path& root);

}  // namespace o2lab

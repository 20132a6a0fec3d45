// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the functions of the cluster modules that a change affects, by comparing the machine code of two
// builds. Unlike a diff, that code shows the users of a changed macro, type or inline function.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"
#include "kernel/module_code.h"

namespace o2lab {

/// The names have no suffix of the compiler. A function that was inlined counts as the function that has its
/// code.
struct ChangedFunctions {
  /// Each further function takes time from those that matter most.
  static constexpr size_t kMaxCount = 48;

  std::vector<std::string> changed;
  std::vector<std::string> callers;       ///< of `changed`; if these are few, also their callers
  std::vector<std::string> removed = {};  ///< only the base has these; at most kMaxCount
  size_t omitted_count = 0;               ///< of the changed functions and callers beyond kMaxCount
  std::vector<CallSite> calls = {};       ///< in `changed` and `callers`

  /// Returns the changed functions, and then their callers.
  std::vector<std::string> all() const;
  /// Returns a text such as "dlm_put() and 2 callers".
  std::string description() const;
};

/// Returns whether the kernel directory `base` has each cluster module that was compiled for `patched`. The
/// flavour stock compiles fs/dlm and fs/gfs2 only if a patch changes them.
bool has_comparable_modules(const fs::path& base, const fs::path& patched);

/// Compares two kernel directories. Throws like read_module_code().
ChangedFunctions find_changed_functions(const fs::path& base, const fs::path& patched);

}  // namespace o2lab

// SPDX-License-Identifier: GPL-2.0-or-later
// Selects tests from a built xfstests by name and group, as its script `check` does.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

struct XfstestsFilter {
  std::vector<std::string> names{};            ///< generic/420, or a pattern such as generic/4??
  std::vector<std::string> groups{};           ///< -g: quick, generic/quick or all
  std::vector<std::string> excluded_groups{};  ///< -x
  std::vector<std::string> exclude_files{};    ///< -E: see exclude_list.h
  int sample_size = 0;                         ///< --sample: keep only this many tests; 0: all
  uint64_t seed = 0;                           ///< determines the sample
};

struct Xfstest {
  std::string name;  ///< such as generic/420
  std::vector<std::string> groups{};

  /// Both take the forms of XfstestsFilter.
  bool has_name(const std::string& pattern) const;
  bool is_in_group(const std::string& group) const;
};

/// Returns the selected tests of tests/generic and of the file systems, sorted by name. Without names and
/// groups, that is the group auto. Throws ErrorKind::input if the suite is not built, or if a name or a group
/// matches no test.
std::vector<Xfstest> select_xfstests(const fs::path& dir, const std::vector<std::string>& file_systems,
                                     const XfstestsFilter& filter);

}  // namespace o2lab

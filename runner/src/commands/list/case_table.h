// SPDX-License-Identifier: GPL-2.0-or-later
// Formats the output of `o2lab list` for a terminal.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

struct ListedCase {
  std::string name;
  int nodes = 0;
  std::string selection;
  std::string last_duration;
  std::string guards;
};

/// Returns a table with a header. What a case guards is wrapped in the last column, or below its row if the
/// terminal is too narrow for that.
std::string case_list_table(const std::vector<ListedCase>& cases, size_t columns);

}  // namespace o2lab

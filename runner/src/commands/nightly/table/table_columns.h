// SPDX-License-Identifier: GPL-2.0-or-later
// Splits a row of the table of configurations into columns and words.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Returns the words of each column. Quotes and comments work as in a shell, but nothing is expanded. Throws
/// ErrorKind::input, with a message that starts with `place`, if the row is incomplete.
std::vector<std::vector<std::string>> split_table_columns(const std::string& line, const std::string& place);

}  // namespace o2lab

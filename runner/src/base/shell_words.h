// SPDX-License-Identifier: GPL-2.0-or-later
// Quotes arguments for a POSIX shell.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Quotes any text for a shell, in single quotes.
std::string shell_quoted(const std::string& word);

/// Joins words to a shell command line, with quotes only where they are needed.
std::string shell_line(const std::vector<std::string>& words);

}  // namespace o2lab

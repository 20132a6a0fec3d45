// SPDX-License-Identifier: GPL-2.0-or-later
// Limits the nesting of TOML text before toml++ parses it. That library limits arrays and inline tables, but
// not dotted keys and table headers, and it recurses through the tables that these create.
#pragma once

#include <string_view>

#include "base/fd.h"

namespace o2lab {

/// Throws ErrorKind::input, with the file and the line, if a value is deeper than kMaxNesting. Each part of a
/// table header or a key is one level, and so is each array in a value. Syntax errors are left to the parser.
void check_toml_nesting(std::string_view text, const fs::path& file);

}  // namespace o2lab

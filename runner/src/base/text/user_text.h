// SPDX-License-Identifier: GPL-2.0-or-later
// Reads text files that users have saved with any editor, including on Windows.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"
#include "base/input_limits.h"

namespace o2lab {

/// Converts text to UTF-8 with LF line ends. Drops a byte order mark, converts UTF-16 that starts with one,
/// and drops CRs at the end of lines. All other bytes are kept.
std::string normalize_user_text(std::string_view saved);

/// Reads a file that the user has supplied and applies normalize_user_text(). Throws ErrorKind::input if the
/// file cannot be read, or exceeds the limit as it is saved.
std::string read_user_text_file(const fs::path& file, const SizeLimit& limit = size_limit::kSource);

/// Replaces the no-break spaces and typographic quotes of web pages and mail programs with those of ASCII.
std::string with_plain_spaces_and_quotes(std::string text);

/// Reads a list or a table that the user has typed, with plain spaces and quotes. A CR also ends a line.
/// Throws ErrorKind::input if the file is unreadable, binary, or larger than size_limit::kList.
std::vector<std::string> read_typed_lines(const fs::path& file);

}  // namespace o2lab

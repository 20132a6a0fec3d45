// SPDX-License-Identifier: GPL-2.0-or-later
// The limits of size and nesting for all files that o2lab reads. lab/docs/commands.md states them, and
// kernel-config/lib/input.sh applies the same sizes to the inputs of a kernel build. Every function here
// throws ErrorKind::input if a limit is exceeded.
#pragma once

#include <cstdint>
#include <istream>
#include <string>
#include <string_view>

#include "base/fd.h"

namespace o2lab {

struct SizeLimit {
  uint64_t max_bytes;
  const char* applies_to;  ///< completes "the limit for" in a message
};

namespace size_limit {
inline constexpr SizeLimit kList{1 << 20, "typed lists and tables"};
inline constexpr SizeLimit kConfiguration{16 << 20, "configuration files"};
/// Also for mails, plans and the manifest of a bundle.
inline constexpr SizeLimit kSource{64 << 20, "scripts, programs and plans"};
/// The files of a run that are read line by line have no other limit.
inline constexpr SizeLimit kStoredLine{64 << 20, "a line of a stored run"};
/// read_file(), read_file_or_empty() and read_rest() apply this limit.
inline constexpr SizeLimit kAnyFile{2ULL << 30, "any file that is read whole"};
inline constexpr SizeLimit kBundle{16ULL << 30, "unpacked bundles and kernel modules"};
}  // namespace size_limit

/// Parsers and the values that they build recurse once for each level, so deeper input could overflow the
/// stack.
inline constexpr int kMaxNesting = 200;
/// std::regex recurses for each character of the expression that it compiles.
inline constexpr size_t kMaxRegexBytes = 4096;

/// Reads from the current position to the end into `out`. Returns false after a read error, with errno set. A
/// regular file is refused by its size, and a pipe or a device as soon as it has delivered too much.
bool read_within_limit(const UniqueFd& fd, const fs::path& name, const SizeLimit& limit, std::string& out);
/// Like read_file(), with another limit.
std::string read_file_within_limit(const fs::path& file, const SizeLimit& limit);
/// Checks a file that another program or library will read. A missing file, a pipe and a device pass.
void check_file_size(const fs::path& file, const SizeLimit& limit);

/// Like std::getline(), within size_limit::kStoredLine.
bool read_stored_line(std::istream& in, const fs::path& file, std::string& line);
void check_stored_line_size(const fs::path& file, size_t bytes);

/// Returns the cause and the remedy for a message about input that exceeds kMaxNesting.
std::string nesting_error(std::string_view what_is_nested);

}  // namespace o2lab

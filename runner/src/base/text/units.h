// SPDX-License-Identifier: GPL-2.0-or-later
// Parses sizes and times as users write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/clock.h"

namespace o2lab {

/// The form in which a TOML file has a value. A size and a time are strings with a unit.
enum class TomlType { string, integer, boolean, size, time, list, integer_list };

/// Returns the bytes of "512M", "1.5 GiB" or "2 TB". All units are powers of 1024. Returns nothing unless the
/// text is a whole number of MiB.
std::optional<uint64_t> parse_size_with_unit(std::string_view text);
/// Parses "400 ms", "4s", "5m" or "2 hours". Returns nothing unless the text is a whole number of
/// milliseconds.
std::optional<Duration> parse_time_with_unit(std::string_view text);

}  // namespace o2lab

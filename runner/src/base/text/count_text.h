// SPDX-License-Identifier: GPL-2.0-or-later
// A number with a noun in the matching grammatical number.
#pragma once

#include <fmt/format.h>

#include <concepts>
#include <string>

namespace o2lab {

/// Returns a text such as "1 node" or "3 nodes".
std::string format_count_with_noun(std::integral auto count, const char* noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace o2lab
